/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each subscription on the primary of its channel's slot. When the slot moves or the primary
 * changes, it subscribes again and tells the listener that messages may have been missed.
 * Thread-safe.
 *
 * @param <N> the client's handle of a server
 */
public final class SlotSubscriptions<N> {
  private static final byte[] MISSED_MESSAGES_NOTICE = {};
  private static final long MIN_BACKOFF_NANOS = 20_000_000;
  private static final long MAX_BACKOFF_NANOS = 1_000_000_000;

  /** Subscribes on one server, without blocking. */
  @FunctionalInterface
  public interface Subscriber<N> {
    HintSubscription subscribe(N server, byte[] channel, ChannelListener listener);
  }

  private final Environment environment;
  private final long confirmTimeoutNanos;
  private final CommandRouter.ServerLookup<N> servers;
  private final Subscriber<N> subscriber;
  private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public SlotSubscriptions(
      Environment environment,
      long confirmTimeoutNanos,
      CommandRouter.ServerLookup<N> servers,
      Subscriber<N> subscriber) {
    this.environment = environment;
    this.confirmTimeoutNanos = confirmTimeoutNanos;
    this.servers = servers;
    this.subscriber = subscriber;
  }

  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    Subscription subscription = new Subscription(channel.clone(), onMessage);
    subscriptions.add(subscription);
    if (closed) {
      subscription.close();
    }
    subscription.trySubscribe();
    subscription.startReadyTimeout();
    return subscription;
  }

  public void resubscribeMovedSlots() {
    subscriptions.forEach(Subscription::resubscribeIfMoved);
  }

  public int size() {
    return subscriptions.size();
  }

  public void close() {
    closed = true;
    subscriptions.forEach(Subscription::close);
  }

  private final class Subscription implements HintSubscription {
    private final byte[] channel;
    private final int slot;
    private final Consumer<byte[]> onMessage;
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private final Object lock = new Object();

    // Guarded by the lock.
    private long currentAttempt;
    private @Nullable N server;
    private @Nullable HintSubscription serverSubscription;
    private boolean ended;
    private final Backoff backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);

    Subscription(byte[] channel, Consumer<byte[]> onMessage) {
      this.channel = channel;
      this.slot = servers.slotOf(channel);
      this.onMessage = onMessage;
    }

    void startReadyTimeout() {
      if (!ready.isDone()) {
        Environment.Timer timer =
            environment.schedule(() -> ready.complete(false), confirmTimeoutNanos);
        CompletableFuture<?> _ = ready.whenComplete((known, never) -> timer.cancel());
      }
    }

    void trySubscribe() {
      N primary = servers.primary(slot);
      long attempt;
      synchronized (lock) {
        if (ended) {
          return;
        }
        attempt = ++currentAttempt;
        server = primary;
        serverSubscription = null;
      }
      if (primary == null) {
        servers.refreshTopology();
        retryLater(attempt);
        return;
      }
      HintSubscription started =
          subscriber.subscribe(
              primary,
              channel,
              new ChannelListener() {
                @Override
                public void onMessage(byte[] message) {
                  onMessage.accept(message);
                }

                @Override
                public void onSubscriptionLost(boolean refused) {
                  onLost(attempt, refused);
                }
              });
      boolean late;
      synchronized (lock) {
        late = ended || attempt != currentAttempt;
        if (!late) {
          serverSubscription = started;
        }
      }
      if (late) {
        started.close();
        return;
      }
      started
          .ready()
          .whenComplete((ok, never) -> onSubscribeResult(attempt, Boolean.TRUE.equals(ok)));
    }

    private void onSubscribeResult(long attempt, boolean ok) {
      if (!ok) {
        return;
      }
      synchronized (lock) {
        if (ended || attempt != currentAttempt) {
          return;
        }
        backoff.reset();
      }
      if (!ready.complete(true)) {
        onMessage.accept(MISSED_MESSAGES_NOTICE);
      }
    }

    private void onLost(long attempt, boolean refused) {
      synchronized (lock) {
        if (ended || attempt != currentAttempt) {
          return;
        }
        serverSubscription = null;
        ended = refused;
      }
      if (refused) {
        subscriptions.remove(this);
        ready.complete(false);
      } else {
        servers.refreshTopology();
        retryLater(attempt);
      }
    }

    private void retryLater(long attempt) {
      long pause;
      synchronized (lock) {
        pause = backoff.nextNanos();
      }
      try {
        environment.schedule(
            () -> {
              if (isCurrent(attempt)) {
                trySubscribe();
              }
            },
            pause);
      } catch (RejectedExecutionException e) {
        // Stop retrying, because the store is shutting down.
        ready.complete(false);
      }
    }

    private boolean isCurrent(long attempt) {
      synchronized (lock) {
        return !ended && attempt == currentAttempt;
      }
    }

    void resubscribeIfMoved() {
      N primary = servers.primary(slot);
      if (primary == null) {
        return;
      }
      HintSubscription before;
      synchronized (lock) {
        if (ended || serverSubscription == null || primary.equals(server)) {
          return;
        }
        before = serverSubscription;
        serverSubscription = null;
        currentAttempt++;
      }
      before.close();
      trySubscribe();
    }

    @Override
    public CompletionStage<Boolean> ready() {
      return ready;
    }

    @Override
    public void close() {
      HintSubscription last;
      synchronized (lock) {
        ended = true;
        last = serverSubscription;
        serverSubscription = null;
      }
      subscriptions.remove(this);
      if (last != null) {
        last.close();
      }
      ready.complete(false);
    }
  }
}
