/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static dev.paddock.internal.cache.protocol.StoredEntry.NO_EPOCH;

import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to poll a key that another flight is loading. Confined to the flight's serialized
 * tasks.
 *
 * <p>A pub/sub notification is the fast path, but it can be lost. The key is therefore also polled
 * at jittered intervals, just after the holder's lease expires, and when the subscription becomes
 * active.
 */
final class KeyPoller {
  private static final long INITIAL_POLL_INTERVAL_NANOS = 50_000_000L;
  private static final long SUBSCRIBED_POLL_INTERVAL_NANOS = 500_000_000L;
  static final long MAX_POLL_INTERVAL_NANOS = 1_000_000_000L;
  private static final long TAKEOVER_JITTER_NANOS = 20_000_000L;

  private final EngineContext engine;
  private final CacheEvents events;
  private final StoreKey key;
  private final Consumer<Runnable> serialExecutor;
  private final Runnable poll;
  private final LongPredicate tryServeSignal;

  private boolean awaitingNextPoll;
  private boolean notifiedDuringPoll;
  private long notifiedEpoch = NO_EPOCH;
  private @Nullable HintSubscription subscription;
  private Backoff pollIntervals = intervalsFrom(INITIAL_POLL_INTERVAL_NANOS);
  private Environment.@Nullable Timer timer;
  private long nextPollNanos;

  /**
   * Creates an idle poller. Both callbacks run in the flight's serialized tasks.
   *
   * @param tryServeSignal serves the signal of a notified epoch, or returns false if it cannot
   */
  KeyPoller(
      EngineContext engine,
      CacheEvents events,
      StoreKey key,
      Consumer<Runnable> serialExecutor,
      Runnable poll,
      LongPredicate tryServeSignal) {
    this.engine = engine;
    this.events = events;
    this.key = key;
    this.serialExecutor = serialExecutor;
    this.poll = poll;
    this.tryServeSignal = tryServeSignal;
  }

  /** Buffers notifications until the poll is answered, because its reply may predate them. */
  void onPollSent() {
    awaitingNextPoll = false;
    notifiedDuringPoll = false;
    notifiedEpoch = NO_EPOCH;
    cancelTimer();
  }

  /** Schedules the next poll, given the time that is left on the holder's lease. */
  void scheduleNextPoll(long leftNanos) {
    awaitingNextPoll = true;
    if (notifiedDuringPoll) {
      serveOrPoll(notifiedEpoch);
      return;
    }
    if (subscription == null) {
      HintSubscription opened =
          engine
              .gateway()
              .store()
              .subscribe(key, epoch -> serialExecutor.accept(() -> onNotification(epoch)));
      subscription = opened;
      opened
          .ready()
          .whenComplete(
              (ready, error) -> serialExecutor.accept(() -> onSubscribeResult(opened, ready)));
    }
    long delay = (long) (pollIntervals.nextNanos() * (0.75 + 0.5 * engine.randomDouble()));
    // Add jitter, so that the waiting processes do not all poll at the same moment.
    long takeover = leftNanos + 1_000_000L + (long) (TAKEOVER_JITTER_NANOS * engine.randomDouble());
    schedulePoll(Math.min(delay, takeover));
  }

  void pollWithin(long nanos) {
    if (awaitingNextPoll && nanos < nextPollNanos - engine.env().nanoTime()) {
      schedulePoll(Math.max(0, nanos));
    }
  }

  private void schedulePoll(long nanos) {
    cancelTimer();
    nextPollNanos = engine.env().nanoTime() + nanos;
    timer = engine.env().schedule(() -> serialExecutor.accept(this::onTimer), nanos);
  }

  private void onTimer() {
    if (awaitingNextPoll) {
      poll.run();
    }
  }

  private void onNotification(long signalEpoch) {
    if (awaitingNextPoll) {
      serveOrPoll(signalEpoch);
    } else {
      notifiedDuringPoll = true;
      notifiedEpoch = signalEpoch == NO_EPOCH ? notifiedEpoch : signalEpoch;
    }
  }

  private void serveOrPoll(long signalEpoch) {
    if (signalEpoch == NO_EPOCH || !tryServeSignal.test(signalEpoch)) {
      poll.run();
    }
  }

  // Compared by identity, to ignore a subscription that has since been closed.
  @SuppressWarnings("ReferenceEquality")
  private void onSubscribeResult(HintSubscription newSubscription, @Nullable Boolean ready) {
    if (newSubscription == subscription) {
      events.onSubscribeCompleted(Boolean.TRUE.equals(ready));
    }
    if (newSubscription == subscription && Boolean.TRUE.equals(ready)) {
      pollIntervals = intervalsFrom(SUBSCRIBED_POLL_INTERVAL_NANOS);
      onNotification(NO_EPOCH);
    }
  }

  /** Stops polling and unsubscribes. It is idempotent, and the poller can be used again. */
  void close() {
    onPollSent();
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
    pollIntervals = intervalsFrom(INITIAL_POLL_INTERVAL_NANOS);
  }

  private static Backoff intervalsFrom(long firstNanos) {
    return new Backoff(firstNanos, MAX_POLL_INTERVAL_NANOS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
