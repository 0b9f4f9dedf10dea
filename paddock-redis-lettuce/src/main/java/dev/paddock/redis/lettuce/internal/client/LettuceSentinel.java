/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.SentinelWatch;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one Sentinel, which is reopened after any failure. It uses Lettuce's ordinary
 * connection type, because the Sentinel type logs a warning for each failure.
 */
final class LettuceSentinel implements SentinelWatch.SentinelClient {
  private final Environment environment;
  private final RedisURI uri;
  private final Function<RedisURI, CompletionStage<StatefulRedisConnection<byte[], byte[]>>>
      connector;
  private final AtomicReference<@Nullable StatefulRedisConnection<byte[], byte[]>> connection =
      new AtomicReference<>();
  private volatile boolean closed;

  /** Creates an instance without connecting. The URI's timeout also limits the wait for a reply. */
  LettuceSentinel(
      Environment environment,
      RedisURI uri,
      Function<RedisURI, CompletionStage<StatefulRedisConnection<byte[], byte[]>>> connector) {
    this.environment = environment;
    this.uri = RedisURI.builder(uri).withDatabase(0).build();
    this.connector = connector;
  }

  @Override
  public String address() {
    return RedisUris.address(uri);
  }

  @Override
  public CompletionStage<List<byte[]>> sendCommand(String subcommand, String name) {
    StatefulRedisConnection<byte[], byte[]> open = connection.get();
    return (open == null
            ? connector.apply(uri).thenApply(this::setCurrentConnection)
            : CompletableFuture.completedFuture(open))
        .thenCompose(ready ->
            send(ready, new SentinelCommand(RedisCall.newArgs().add(subcommand).add(name))))
        .whenComplete((reply, failure) -> {
          if (failure != null || closed) {
            disconnect();
          }
        });
  }

  private StatefulRedisConnection<byte[], byte[]> setCurrentConnection(
      StatefulRedisConnection<byte[], byte[]> newConnection) {
    connection.set(newConnection);
    newConnection.addListener(
        new RedisConnectionStateListener() {
          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> lost) {
            // Close the connection to stop Lettuce's auto-reconnect. The next poll opens another.
            if (connection.compareAndSet(newConnection, null)) {
              var _ = ConnectionUtils.close(newConnection);
            }
          }
        });
    return newConnection;
  }

  private CompletionStage<List<byte[]>> send(
      StatefulRedisConnection<byte[], byte[]> open, SentinelCommand command) {
    Environment.Timer timeout =
        environment.schedule(
            () -> command.reply.completeExceptionally(new TimeoutException("no answer in time")),
            uri.getTimeout().toNanos());
    ((RedisChannelHandler<byte[], byte[]>) open).getChannelWriter().write(command);
    return command.reply.whenComplete((reply, failure) -> timeout.cancel());
  }

  private void disconnect() {
    StatefulRedisConnection<byte[], byte[]> open = connection.getAndSet(null);
    if (open != null) {
      var _ = ConnectionUtils.close(open);
    }
  }

  @Override
  public void close() {
    closed = true;
    disconnect();
  }

  /**
   * A SENTINEL command that is written directly to the channel to bypass Lettuce's tracing. The
   * usual {@code dispatch} method would start a new trace for every poll.
   */
  private static final class SentinelCommand extends Command<byte[], byte[], List<byte[]>> {
    final CompletableFuture<List<byte[]>> reply = new CompletableFuture<>();

    SentinelCommand(CommandArgs<byte[], byte[]> args) {
      super(CommandType.SENTINEL, new FlatListOutput(), args);
    }

    @Override
    public void complete() {
      super.complete();
      if (getError() == null) {
        reply.complete(get());
      } else {
        reply.completeExceptionally(new RedisReplyException(getError()));
      }
    }

    @Override
    public boolean completeExceptionally(Throwable cause) {
      super.completeExceptionally(cause);
      return reply.completeExceptionally(cause);
    }

    @Override
    public void cancel() {
      super.cancel();
      reply.completeExceptionally(new IOException("the connection was closed"));
    }
  }
}
