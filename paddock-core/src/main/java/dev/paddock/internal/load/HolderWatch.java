/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.internal.store.CacheEvents;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoredEntry;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to poll a key that another flight is loading. Confined to the flight's serialized
 * tasks.
 *
 * <p>A pub/sub notification is the fast path, but it can be lost. The key is therefore also polled
 * at jittered intervals, just after the holder's lease expires, and when the subscription becomes
 * active.
 */
final class HolderWatch {
  private static final long FIRST_POLL_NANOS = 50_000_000L;
  private static final long HINTED_POLL_NANOS = 500_000_000L;
  static final long MAX_POLL_NANOS = 1_000_000_000L;
  private static final long TAKEOVER_SPREAD_NANOS = 20_000_000L;

  private final EngineContext engine;
  private final CacheEvents events;
  private final StoreKey key;
  private final Consumer<Runnable> turn;
  private final Runnable look;
  private final Predicate<StoredEntry> take;

  private boolean waiting;
  private boolean hinted;
  private @Nullable StoredEntry news;
  private @Nullable HintSubscription subscription;
  private long pollNanos = FIRST_POLL_NANOS;
  private Environment.@Nullable Timer timer;
  private long lookNanos;

  /**
   * Creates an idle watch. Both callbacks run in the flight's serialized tasks.
   *
   * @param take serves the value in a notification, or returns false if it can't be used
   */
  HolderWatch(
      EngineContext engine,
      CacheEvents events,
      StoreKey key,
      Consumer<Runnable> turn,
      Runnable look,
      Predicate<StoredEntry> take) {
    this.engine = engine;
    this.events = events;
    this.key = key;
    this.turn = turn;
    this.look = look;
    this.take = take;
  }

  /** Starts remembering notifications, because the poll being sent may miss their changes. */
  void looking() {
    waiting = false;
    hinted = false;
    news = null;
    cancelTimer();
  }

  /**
   * Schedules the next poll.
   *
   * @param leftNanos the time left on the holder's lease
   */
  void waitFor(long leftNanos) {
    waiting = true;
    if (hinted) {
      follow(news);
      return;
    }
    if (subscription == null) {
      HintSubscription mine =
          engine.gateway().store().subscribe(key, entry -> turn.accept(() -> onHint(entry)));
      subscription = mine;
      mine.ready().whenComplete((ready, error) -> turn.accept(() -> onReady(mine, ready)));
    }
    long poll = (long) (pollNanos * (0.75 + 0.5 * engine.randomUnit()));
    pollNanos = Math.min(pollNanos * 2, MAX_POLL_NANOS);
    // Add jitter, so that the waiting processes do not all poll at the same moment.
    long takeover = leftNanos + 1_000_000L + (long) (TAKEOVER_SPREAD_NANOS * engine.randomUnit());
    lookIn(Math.min(poll, takeover));
  }

  /** Moves the next poll forward if it is due later than the given delay. */
  void lookWithin(long nanos) {
    if (waiting && nanos < lookNanos - engine.env().nanoTime()) {
      lookIn(Math.max(0, nanos));
    }
  }

  private void lookIn(long nanos) {
    cancelTimer();
    lookNanos = engine.env().nanoTime() + nanos;
    timer = engine.env().schedule(() -> turn.accept(this::onTimer), nanos);
  }

  private void onTimer() {
    if (waiting) {
      look.run();
    }
  }

  private void onHint(@Nullable StoredEntry entry) {
    if (waiting) {
      follow(entry);
    } else {
      hinted = true;
      news = entry == null ? news : entry;
    }
  }

  private void follow(@Nullable StoredEntry entry) {
    if (entry == null || !take.test(entry)) {
      look.run();
    }
  }

  // Compared by identity, to ignore a subscription that has since been closed.
  @SuppressWarnings("ReferenceEquality")
  private void onReady(HintSubscription of, @Nullable Boolean ready) {
    if (of == subscription) {
      events.subscribed(Boolean.TRUE.equals(ready));
    }
    if (of == subscription && Boolean.TRUE.equals(ready)) {
      pollNanos = HINTED_POLL_NANOS;
      onHint(null);
    }
  }

  /** Stops watching. Idempotent; a new wait may follow. */
  void close() {
    looking();
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
    pollNanos = FIRST_POLL_NANOS;
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
