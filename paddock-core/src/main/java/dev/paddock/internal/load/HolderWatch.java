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
  private static final long SUBSCRIBED_POLL_NANOS = 500_000_000L;
  static final long MAX_POLL_NANOS = 1_000_000_000L;
  private static final long TAKEOVER_JITTER_NANOS = 20_000_000L;

  private final EngineContext engine;
  private final CacheEvents events;
  private final StoreKey key;
  private final Consumer<Runnable> serial;
  private final Runnable poll;
  private final Predicate<StoredEntry> tryServe;

  private boolean waiting;
  private boolean notified;
  private @Nullable StoredEntry notifiedValue;
  private @Nullable HintSubscription subscription;
  private long pollIntervalNanos = FIRST_POLL_NANOS;
  private Environment.@Nullable Timer timer;
  private long nextPollNanos;

  /**
   * Creates an idle watch. Both callbacks run in the flight's serialized tasks.
   *
   * @param tryServe serves the value in a notification, or returns false if it can't be used
   */
  HolderWatch(
      EngineContext engine,
      CacheEvents events,
      StoreKey key,
      Consumer<Runnable> serial,
      Runnable poll,
      Predicate<StoredEntry> tryServe) {
    this.engine = engine;
    this.events = events;
    this.key = key;
    this.serial = serial;
    this.poll = poll;
    this.tryServe = tryServe;
  }

  /** Buffers notifications until the poll is answered, because its reply may predate them. */
  void onPollSent() {
    waiting = false;
    notified = false;
    notifiedValue = null;
    cancelTimer();
  }

  /** Schedules the next poll, given the time that is left on the holder's lease. */
  void awaitHolder(long leftNanos) {
    waiting = true;
    if (notified) {
      serveOrPoll(notifiedValue);
      return;
    }
    if (subscription == null) {
      HintSubscription opened =
          engine
              .gateway()
              .store()
              .subscribe(key, entry -> serial.accept(() -> onNotification(entry)));
      subscription = opened;
      opened.ready().whenComplete((ready, error) -> serial.accept(() -> onReady(opened, ready)));
    }
    long delay = (long) (pollIntervalNanos * (0.75 + 0.5 * engine.randomUnit()));
    pollIntervalNanos = Math.min(pollIntervalNanos * 2, MAX_POLL_NANOS);
    // Add jitter, so that the waiting processes do not all poll at the same moment.
    long takeover = leftNanos + 1_000_000L + (long) (TAKEOVER_JITTER_NANOS * engine.randomUnit());
    schedulePoll(Math.min(delay, takeover));
  }

  /** Moves the next poll forward if it is due later than the given delay. */
  void pollWithin(long nanos) {
    if (waiting && nanos < nextPollNanos - engine.env().nanoTime()) {
      schedulePoll(Math.max(0, nanos));
    }
  }

  private void schedulePoll(long nanos) {
    cancelTimer();
    nextPollNanos = engine.env().nanoTime() + nanos;
    timer = engine.env().schedule(() -> serial.accept(this::onTimer), nanos);
  }

  private void onTimer() {
    if (waiting) {
      poll.run();
    }
  }

  private void onNotification(@Nullable StoredEntry entry) {
    if (waiting) {
      serveOrPoll(entry);
    } else {
      notified = true;
      notifiedValue = entry == null ? notifiedValue : entry;
    }
  }

  private void serveOrPoll(@Nullable StoredEntry entry) {
    if (entry == null || !tryServe.test(entry)) {
      poll.run();
    }
  }

  // Compared by identity, to ignore a subscription that has since been closed.
  @SuppressWarnings("ReferenceEquality")
  private void onReady(HintSubscription opened, @Nullable Boolean ready) {
    if (opened == subscription) {
      events.subscribed(Boolean.TRUE.equals(ready));
    }
    if (opened == subscription && Boolean.TRUE.equals(ready)) {
      pollIntervalNanos = SUBSCRIBED_POLL_NANOS;
      onNotification(null);
    }
  }

  /** Stops watching. Idempotent; a new wait may follow. */
  void close() {
    onPollSent();
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
    pollIntervalNanos = FIRST_POLL_NANOS;
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
