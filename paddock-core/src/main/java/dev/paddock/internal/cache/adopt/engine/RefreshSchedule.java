/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.engine.RefreshTable.KeyState;
import dev.paddock.internal.cache.adopt.engine.RefreshTable.KnownExpiry;
import dev.paddock.internal.cache.load.waiting.LoadTimeStats;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a hit asks the store for an early refresh. Values in an adopted cache carry no
 * timestamp, so a process learns their expiry from its own fills and from the store's replies. The
 * store grants a refresh only if the value has the expiry that the request names. A value that was
 * just put or refreshed has a new expiry, so it is left alone, whatever its TTL. Thread-safe.
 *
 * <p>Asking for the TTL at every hit would double the number of commands, whereas a wrong
 * expectation costs only one. A refresh needs no random start, as in XFetch, because the store
 * already lets only one process reload the key.
 *
 * <p>A value that is close to its expiry when a process first sees it may come from a transaction
 * that has not committed yet. Its refresh is delayed, because it would read the old row and
 * overwrite the new value.
 */
final class RefreshSchedule {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long MIN_REFRESH_WINDOW_NANOS = SECOND_NANOS / 10;
  private static final long RECHECK_IF_NO_TTL_NANOS = 60 * SECOND_NANOS;
  private static final long TTL_ROUNDING_MARGIN_MILLIS = 2;
  private static final int WINDOW_TO_LOAD_TIME_RATIO = 3;
  private static final int MAX_BACKOFF_DOUBLINGS = 5;

  /** The cap on TTLs, so that nanosecond arithmetic cannot overflow. */
  private static final Duration MAX_TTL = Duration.ofDays(3_650);

  private final Environment env;
  private final double earlyRefreshFactor;
  private final double refreshAtTtlFraction;
  private final long minBackoffNanos;
  private final long maxLoadNanos;
  private final RefreshTable table = new RefreshTable();
  private final LoadTimeStats loadStats = new LoadTimeStats();

  /** The most recently seen TTL, used as an estimate for keys whose TTL is unknown. */
  private volatile long lastSeenTtlNanos;

  RefreshSchedule(Environment env, CacheConfiguration<?, ?> config) {
    this.env = env;
    this.earlyRefreshFactor = config.earlyRefresh();
    this.refreshAtTtlFraction = config.earlyRefreshAt();
    this.minBackoffNanos = Math.max(SECOND_NANOS, config.coolDown().toNanos());
    this.maxLoadNanos = config.maxLoadTime().toNanos();
  }

  static long toCappedNanos(Duration timeToLive) {
    return (timeToLive.compareTo(MAX_TTL) > 0 ? MAX_TTL : timeToLive).toNanos();
  }

  KeyState getOrCreateState(byte[] key) {
    return table.getOrCreate(key, env.nanoTime(), firstCheckDelayNanos());
  }

  private long firstCheckDelayNanos() {
    return (long) ((double) lastSeenTtlNanos * refreshAtTtlFraction);
  }

  /**
   * With {@code earlyRefresh}, only hot keys become due, because other keys rarely have waiters.
   * With {@code earlyRefreshAt}, any key can become due.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // A lost increment only delays a refresh.
  boolean countHitAndCheckDue(KeyState state) {
    long now = env.nanoTime();
    if (state.hits < RefreshTable.HOT_KEY_MIN_HITS) {
      if (earlyRefreshFactor > 0
          && lastSeenTtlNanos > 0
          && now - state.hitCountStartNanos > lastSeenTtlNanos) {
        resetKey(state);
      }
      state.hits++;
    }
    boolean hot = state.hits >= RefreshTable.HOT_KEY_MIN_HITS;
    return now - state.nextRefreshCheckNanos.get() >= 0
        ? hot || earlyRefreshFactor == 0
        : hot && !state.refreshCheckScheduled;
  }

  /** Returns whether this caller wins the race to request the refresh of a key that is due. */
  boolean tryStartRefreshCheck(KeyState state) {
    long now = env.nanoTime();
    long check = state.nextRefreshCheckNanos.get();
    if (state.refreshCheckScheduled && now - check < 0) {
      return false;
    }
    boolean taken = state.nextRefreshCheckNanos.compareAndSet(check, now + SECOND_NANOS);
    state.refreshCheckScheduled = true;
    return taken;
  }

  /** Returns how long before its expiry a value becomes due for a refresh. */
  private long refreshWindowNanos(KeyState state, long ttlNanos) {
    if (earlyRefreshFactor == 0) {
      return (long) ((double) ttlNanos * (1 - refreshAtTtlFraction));
    }
    long load = Math.max(state.lastLoadNanos, MILLISECONDS.toNanos(loadStats.usualLoadMillis()));
    long window =
        Math.max(
            MIN_REFRESH_WINDOW_NANOS, load == 0 ? ttlNanos / 10 : WINDOW_TO_LOAD_TIME_RATIO * load);
    return Math.min(ttlNanos / 2, (long) (earlyRefreshFactor * (double) window));
  }

  /** Records a value's remaining TTL (0 if it never expires), and schedules the next check. */
  void recordRemainingTtl(KeyState state, long leftNanos, long ttlNanos) {
    if (ttlNanos > 0) {
      lastSeenTtlNanos = ttlNanos;
    }
    state.consecutiveFailedRefreshes = 0;
    state.expiry = leftNanos == 0 ? null : new KnownExpiry(env.nanoTime(), leftNanos);
    scheduleRefreshCheck(
        state,
        leftNanos == 0 ? RECHECK_IF_NO_TTL_NANOS : nanosUntilRefresh(state, leftNanos, ttlNanos));
  }

  /**
   * Returns the delay until a refresh. A value near its expiry is not refreshed immediately,
   * because it may have just been put with a short TTL.
   */
  private long nanosUntilRefresh(KeyState state, long leftNanos, long ttlNanos) {
    double asNew =
        earlyRefreshFactor > 0
            ? (double) leftNanos / 2
            : Math.min(
                (double) ttlNanos * refreshAtTtlFraction,
                (double) leftNanos * Math.max(refreshAtTtlFraction, 0.5));
    return Math.max(leftNanos - refreshWindowNanos(state, ttlNanos), (long) asNew);
  }

  /**
   * Returns the range of remaining TTLs for which the store should grant a refresh. If no refresh
   * is due, returns null. If the expiry is unknown, returns an empty range, so that the store
   * grants nothing and only reports the TTL.
   *
   * @param ttlNanos the TTL that the refreshed value would get; 0 for no expiry
   */
  @Nullable StoredEntry dueTtlRangeOrReschedule(KeyState state, long ttlNanos) {
    if (ttlNanos == 0) {
      recordRemainingTtl(state, 0, 0);
      return null;
    }
    KnownExpiry seen = state.expiry;
    long age = seen == null ? 0 : env.nanoTime() - seen.observedAtNanos();
    long left = seen == null ? 0 : seen.remainingTtlNanos() - age;
    if (left <= 0) {
      return RawValues.placeholderWithTtlRange(2, 1);
    }
    long early = left - refreshWindowNanos(state, ttlNanos);
    if (early > 0) {
      scheduleRefreshCheck(state, early);
      return null;
    }
    // Widen the range for latency and clock drift, but not enough to match a newer value's expiry.
    long slack = SECOND_NANOS + age / 1_000;
    return RawValues.placeholderWithTtlRange(
        NANOSECONDS.toMillis(Math.max(0, left - slack)),
        NANOSECONDS.toMillis(left + Math.min(slack, age / 2)) + TTL_ROUNDING_MARGIN_MILLIS);
  }

  void onStored(KeyState state, long ttlNanos, long loadNanos) {
    loadStats.add(NANOSECONDS.toMillis(loadNanos) + 1);
    state.lastLoadNanos = loadNanos;
    onNewValue(state, ttlNanos);
  }

  /** Reschedules a key that another process is refreshing, assuming that the refresh succeeds. */
  void onRefreshedElsewhere(KeyState state, long ttlNanos) {
    onNewValue(state, ttlNanos);
    state.expiry = null;
  }

  private void onNewValue(KeyState state, long ttlNanos) {
    state.hits = 0;
    state.hitCountStartNanos = env.nanoTime();
    recordRemainingTtl(state, ttlNanos, ttlNanos);
  }

  void onLeaseGranted(KeyState state) {
    scheduleRefreshCheck(state, maxLoadNanos);
  }

  void postponeRefresh(KeyState state) {
    scheduleRefreshCheck(state, minBackoffNanos);
  }

  /** Backs off exponentially, up to a limit, after a refresh that stored nothing. */
  void backOff(KeyState state, long loadNanos) {
    int failures = state.consecutiveFailedRefreshes;
    state.consecutiveFailedRefreshes = Math.min(MAX_BACKOFF_DOUBLINGS, failures + 1);
    scheduleRefreshCheck(state, Math.max(loadNanos, minBackoffNanos << failures));
  }

  void resetKey(KeyState state) {
    long now = env.nanoTime();
    state.hits = 0;
    state.hitCountStartNanos = now;
    state.refreshCheckScheduled = false;
    state.expiry = null;
    state.nextRefreshCheckNanos.set(now + firstCheckDelayNanos());
  }

  private void scheduleRefreshCheck(KeyState state, long nanos) {
    state.nextRefreshCheckNanos.set(env.nanoTime() + nanos);
    state.refreshCheckScheduled = true;
  }
}
