/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.PubSubConnection;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.Subscription;
import org.springframework.data.redis.connection.SubscriptionListener;

/**
 * Pub/sub on a {@link SubscriberConnection}, which is open only while there are channels.
 *
 * <p>One control thread changes the subscriptions and closes the connection. Spring's listener
 * container does not order quick changes, and it does not support binary channel names.
 */
// Failures are reported as events, and each ByteBuffer wraps a whole array.
@SuppressWarnings({"FutureReturnValueIgnored", "ByteBufferBackingArray"})
final class FactoryPubSub implements PubSubConnection, MessageListener, SubscriptionListener {
  private static final Duration SUBSCRIPTION_CHANGE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CHANNEL_LINGER_TIME = Duration.ofSeconds(5);

  private final RedisConnectionFactory factory;
  private final Supplier<SubscriberConnection> connector;
  private final Listener events;
  private final Executor controlExecutor;
  private final Executor readerExecutor;
  private volatile CompletableFuture<Boolean> firstChannelSubscribed = new CompletableFuture<>();
  private volatile boolean closed;

  // Confined to the control thread.
  private final Set<ByteBuffer> channels = new HashSet<>();
  private @Nullable SubscriberConnection connection;

  /**
   * The task that calls {@code subscribe}. With Jedis, it blocks until the connection closes. Other
   * clients return once subscribed.
   */
  private CompletableFuture<?> readerTask = CompletableFuture.completedFuture(true);

  /**
   * An unused channel that stays subscribed for a few seconds because it is the only one left. This
   * keeps the connection open for the next subscription.
   */
  private @Nullable ByteBuffer lingeringChannel;

  private long lingeringSinceNanos;

  FactoryPubSub(
      RedisConnectionFactory factory,
      Supplier<SubscriberConnection> connector,
      Listener events,
      Executor controlExecutor,
      Executor readerExecutor) {
    this.factory = factory;
    this.connector = connector;
    this.events = events;
    this.controlExecutor = controlExecutor;
    this.readerExecutor = readerExecutor;
  }

  @Override
  public void send(boolean subscribe, byte[] channel) {
    controlExecutor.execute(() -> {
      try {
        if (!subscribe) {
          unsubscribeOrLinger(ByteBuffer.wrap(channel));
          events.onSubscriptionChanged(channel, false);
        } else if (!closed) {
          subscribeChannel(ByteBuffer.wrap(channel));
        }
      } catch (RuntimeException e) {
        if (channels.isEmpty()) {
          releaseConnection();
        }
        if (FactoryTransport.translateException(e, true) instanceof RedisReplyException refusal) {
          events.onCommandRejected(channel, String.valueOf(refusal.getMessage()));
          if (connection == null) {
            // Start a backoff, or every wait would open a connection only to be refused.
            events.onConnectionFailed(new ConnectException("Redis refused the subscription"));
          }
        } else {
          reportFailure(e);
        }
      }
    });
  }

  /**
   * Reports a failure without the client's message, which may contain data. An outage is reported
   * as a {@link ConnectException}, for which no warning is logged.
   */
  private void reportFailure(Throwable failure) {
    events.onConnectionFailed(
        Outages.isOutage(failure)
            ? new ConnectException()
            : FactoryTransport.translateException(failure, true));
  }

  private Subscription subscription() {
    return requireNonNull(requireNonNull(connection).redis().getSubscription());
  }

  private void subscribeChannel(ByteBuffer channel) {
    if (connection == null) {
      connectAndSubscribe(channel.array());
    } else if (channel.equals(lingeringChannel)) {
      events.onSubscriptionChanged(channel.array(), true);
    } else {
      subscription().subscribe(channel.array());
    }
    channels.add(channel);
    ByteBuffer unwanted = lingeringChannel;
    lingeringChannel = null;
    if (unwanted != null && !unwanted.equals(channel)) {
      unsubscribeOrLinger(unwanted);
    }
  }

  private void unsubscribeOrLinger(ByteBuffer channel) {
    if (!channels.equals(Set.of(channel))) {
      if (channels.remove(channel)) {
        subscription().unsubscribe(channel.array());
      }
    } else if (requireNonNull(connection).lingers()) {
      lingeringChannel = channel;
      lingeringSinceNanos = System.nanoTime();
    } else {
      releaseConnection();
    }
  }

  private void connectAndSubscribe(byte[] firstChannel) {
    SubscriberConnection opened = connector.get();
    connection = opened;
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    firstChannelSubscribed = confirmed;
    readerTask =
        CompletableFuture.runAsync(
            () -> opened.redis().subscribe(this, firstChannel), readerExecutor);
    CompletableFuture.anyOf(readerTask, confirmed)
        .orTimeout(SUBSCRIPTION_CHANGE_TIMEOUT.toSeconds(), SECONDS)
        .join();
    if (opened.redis().getSubscription() == null) {
      ThreadUtils.awaitQuietly(readerTask, SUBSCRIPTION_CHANGE_TIMEOUT);
    }
    readerTask.whenCompleteAsync(
        (ended, failure) -> {
          // Closing the socket fails the reader too, which needs no report.
          if (failure != null && opened.equals(connection)) {
            reportFailure(failure);
          }
        },
        controlExecutor);
    scheduleConnectionCheck(opened);
  }

  /**
   * Checks the connection every second. If {@link #lingeringChannel} has expired or the factory has
   * stopped, gives up the connection. A Jedis factory leaves the connection open when it stops.
   */
  private void scheduleConnectionCheck(SubscriberConnection checkedConnection) {
    Runnable check =
        () -> {
          if (!checkedConnection.equals(connection)) {
            return;
          }
          if (FactoryTraits.isStopped(factory)) {
            events.onConnectionFailed(null);
          } else if (lingeringChannel != null
              && System.nanoTime() - lingeringSinceNanos >= CHANNEL_LINGER_TIME.toNanos()) {
            releaseConnection();
          } else {
            scheduleConnectionCheck(checkedConnection);
          }
        };
    CompletableFuture.delayedExecutor(1, SECONDS, controlExecutor).execute(check);
  }

  private void releaseConnection() {
    SubscriberConnection open = connection;
    if (open == null) {
      return;
    }
    Runnable disconnect = open.disconnect();
    try {
      if (disconnect != null) {
        disconnect.run();
      } else {
        channels.forEach(channel -> subscription().unsubscribe(channel.array()));
      }
    } catch (RuntimeException e) {
      Logs.of(FactoryPubSub.class).debug("Cannot unsubscribe from Redis", e);
    }
    channels.clear();
    connection = null;
    lingeringChannel = null;
    ThreadUtils.awaitQuietly(readerTask, SUBSCRIPTION_CHANGE_TIMEOUT);
    if (disconnect == null) {
      readerTask.whenComplete((ended, failure) -> open.redis().close());
    }
  }

  @Override
  public CompletionStage<?> close() {
    closed = true;
    return CompletableFuture.runAsync(this::releaseConnection, controlExecutor);
  }

  @Override
  public void onChannelSubscribed(byte[] channel, long count) {
    firstChannelSubscribed.complete(true);
    events.onSubscriptionChanged(channel, true);
  }

  @Override
  public void onMessage(Message message, byte @Nullable [] pattern) {
    events.onMessage(message.getChannel(), message.getBody());
  }
}
