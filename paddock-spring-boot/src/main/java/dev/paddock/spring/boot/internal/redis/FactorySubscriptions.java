/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SubscriptionLog;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.springframework.data.redis.connection.RedisConnectionFactory;

final class FactorySubscriptions {
  private static final Duration SUBSCRIBE_CONFIRM_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CONNECTION_RELEASE_TIMEOUT = Duration.ofSeconds(1);

  /** Sends the subscribe and unsubscribe commands. At most one command per channel is queued. */
  private final ThreadPoolExecutor controlExecutor =
      ThreadUtils.newDaemonPool("paddock-subscribe-", 1, 500_000);

  private final ThreadPoolExecutor readerExecutor =
      ThreadUtils.newDaemonPool("paddock-messages-", 2, 1);
  private final Subscriptions subscriptions;
  private volatile boolean paused;
  private volatile boolean poolHidden;

  FactorySubscriptions(RedisConnectionFactory factory, boolean plain, Environment environment) {
    controlExecutor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    this.subscriptions =
        new Subscriptions(
            environment,
            SUBSCRIBE_CONFIRM_TIMEOUT.toNanos(),
            new SubscriptionLog(environment, "Redis", Redactor.noOp(), error -> false),
            events -> {
              if (poolHidden || paused || FactoryTraits.isStopped(factory)) {
                events.onConnectionFailed(
                    new ConnectException("the factory is stopped or hides its pool"));
              } else {
                events.onOpened(
                    new FactoryPubSub(
                        factory,
                        () -> open(factory, plain),
                        events,
                        controlExecutor,
                        readerExecutor));
              }
            });
  }

  private SubscriberConnection open(RedisConnectionFactory factory, boolean plain) {
    try {
      return SubscriberConnection.open(factory, plain);
    } catch (SubscriberConnection.HiddenPoolException e) {
      poolHidden = true;
      Logs.of(FactorySubscriptions.class)
          .warn(
              "Paddock cannot open its own pub/sub connection, because a wrapper or a custom client"
                  + " hides the Jedis pool of "
                  + factory.getClass().getName()
                  + ". Waiters poll instead.");
      throw e;
    }
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage::accept);
  }

  /** Closes the connection while the application is stopped. Waiters poll meanwhile. */
  void setPaused(boolean pause) {
    paused = pause;
    if (pause && subscriptions.isConnected()) {
      subscriptions.reconnect();
      // Wait for the unsubscribe, which would never complete if the client shut down first.
      ThreadUtils.awaitQuietly(
          CompletableFuture.runAsync(() -> {}, controlExecutor), CONNECTION_RELEASE_TIMEOUT);
    }
  }

  void close() {
    ThreadUtils.awaitQuietly(
        subscriptions.close().toCompletableFuture(), CONNECTION_RELEASE_TIMEOUT);
    controlExecutor.shutdown();
    // Interrupt the reader threads. One that is still subscribing would otherwise wait forever.
    readerExecutor.shutdownNow();
  }
}
