/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.Causes;
import dev.paddock.redis.internal.PubSubConnection;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.pubsub.api.async.RedisPubSubAsyncCommands;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A Lettuce pub/sub connection that is closed for good after a disconnect. Lettuce's own reconnect
 * is not used, because its backoff does not grow. It also resubscribes to all channels in one
 * command, and a cluster rejects that command.
 */
final class LettucePubSub extends RedisPubSubAdapter<byte[], byte[]>
    implements PubSubConnection, RedisConnectionStateListener {
  private final StatefulRedisPubSubConnection<byte[], byte[]> connection;
  private final boolean sharded;
  private final Listener listener;
  private final Runnable cleanUp;
  private final AtomicBoolean closed = new AtomicBoolean();

  private LettucePubSub(
      StatefulRedisPubSubConnection<byte[], byte[]> connection,
      boolean sharded,
      Listener listener,
      Runnable cleanUp) {
    this.connection = connection;
    this.sharded = sharded;
    this.listener = listener;
    this.cleanUp = cleanUp;
  }

  /**
   * Runs {@code connect} in the background, where it may block or throw. Runs {@code cleanUp} once
   * the connection has failed to open or is closed.
   */
  static void open(
      Environment environment,
      boolean sharded,
      Listener listener,
      Supplier<CompletionStage<StatefulRedisPubSubConnection<byte[], byte[]>>> connect,
      Runnable cleanUp) {
    ConnectionUtils.connectInBackground(
        environment,
        connect,
        (connection, failure) -> {
          if (connection == null) {
            cleanUp.run();
            listener.onConnectionFailed(failure);
          } else {
            new LettucePubSub(connection, sharded, listener, cleanUp).startListening();
          }
        });
  }

  private void startListening() {
    connection.addListener((RedisPubSubAdapter<byte[], byte[]>) this);
    connection.addListener((RedisConnectionStateListener) this);
    listener.onOpened(this);
    if (!connection.isOpen()) {
      listener.onConnectionFailed(null);
    }
  }

  @Override
  public void send(boolean subscribe, byte[] channel) {
    RedisPubSubAsyncCommands<byte[], byte[]> commands = connection.async();
    CompletionStage<Void> reply;
    try {
      if (sharded) {
        reply = subscribe ? commands.ssubscribe(channel) : commands.sunsubscribe(channel);
      } else {
        reply = subscribe ? commands.subscribe(channel) : commands.unsubscribe(channel);
      }
    } catch (RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    reply.exceptionally(failure -> {
      Throwable error =
          Causes.firstOfType(Causes.of(failure), RedisCommandExecutionException.class);
      if (error == null) {
        listener.onConnectionFailed(failure);
      } else {
        listener.onCommandRejected(channel, String.valueOf(error.getMessage()));
      }
      return null;
    });
  }

  @Override
  public CompletionStage<?> close() {
    return closed.compareAndSet(false, true)
        ? ConnectionUtils.close(connection).whenComplete((nothing, failure) -> cleanUp.run())
        : CompletableFuture.completedFuture(null);
  }

  @Override
  public void onRedisDisconnected(RedisChannelHandler<?, ?> source) {
    listener.onConnectionFailed(null);
  }

  @Override
  public void message(byte[] channel, byte[] message) {
    listener.onMessage(channel, message);
  }

  @Override
  public void smessage(byte[] channel, byte[] message) {
    listener.onMessage(channel, message);
  }

  @Override
  public void subscribed(byte[] channel, long count) {
    listener.onSubscriptionChanged(channel, true);
  }

  @Override
  public void ssubscribed(byte[] channel, long count) {
    listener.onSubscriptionChanged(channel, true);
  }

  @Override
  public void unsubscribed(byte[] channel, long count) {
    listener.onSubscriptionChanged(channel, false);
  }

  @Override
  public void sunsubscribed(byte[] channel, long count) {
    listener.onSubscriptionChanged(channel, false);
  }
}
