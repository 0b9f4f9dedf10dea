/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.internal.cache.adopt.engine.RefreshTable.KeyState;
import dev.paddock.internal.cache.adopt.engine.RefreshTable.KnownExpiry;
import dev.paddock.internal.cache.load.waiting.LoadTimeStats;

/**
 * Detects a refresh that was so fast that it probably read its result from the cache. Storing that
 * result would keep the value alive forever. Thread-safe; a race only skews a measurement.
 */
final class SelfReadDetector {
  /** A refresh is suspect if it is over this many times faster than a load after a miss. */
  private static final int SUSPICIOUS_SPEEDUP_FACTOR = 4;

  /** The round trips allowed for a cache read: one, plus a margin for decoding and noise. */
  private static final int MAX_READ_ROUND_TRIPS = 3;

  private static final long READ_SLACK_NANOS = MILLISECONDS.toNanos(1);

  private final LoadTimeStats missLoadStats = new LoadTimeStats();
  private volatile long lastRoundTripNanos = Long.MAX_VALUE;

  private volatile long maxCacheReadNanos;

  void recordMissLoadTime(KeyState state, long loadNanos) {
    missLoadStats.add(NANOSECONDS.toMillis(loadNanos) + 1);
    state.lastMissLoadNanos = Math.max(1, loadNanos);
    state.selfReadSuspectedUntil = null;
  }

  /** Estimates the read time from the faster of the last two round trips, to ignore an outlier. */
  void recordRoundTripTime(long nanos) {
    maxCacheReadNanos =
        MAX_READ_ROUND_TRIPS * Math.min(nanos, lastRoundTripNanos) + READ_SLACK_NANOS;
    lastRoundTripNanos = nanos;
  }

  /**
   * Returns whether a refresh seems to have read its unchanged result from the cache. Once true,
   * the answer stays true until the value expires. If each refresh were judged separately, some
   * refresh would eventually be slow enough by chance to pass, and would store the old value again.
   */
  boolean detectSelfRead(KeyState state, long loadNanos, long nowNanos) {
    KnownExpiry suspectedSelfRead = state.selfReadSuspectedUntil;
    if (suspectedSelfRead != null && !suspectedSelfRead.hasExpired(nowNanos)) {
      return true;
    }
    boolean quick = isSuspiciouslyFast(state, loadNanos);
    state.selfReadSuspectedUntil = quick ? state.expiry : null;
    return quick;
  }

  private boolean isSuspiciouslyFast(KeyState state, long loadNanos) {
    // Compare with the key's last load after a miss. If that load was as fast as a cache read, it
    // may have read the cache too, so compare with the usual load time of all keys instead.
    long missNanos =
        state.lastMissLoadNanos > maxCacheReadNanos
            ? state.lastMissLoadNanos
            : MILLISECONDS.toNanos(missLoadStats.usualLoadMillis());
    if (missNanos == 0) {
      return loadNanos <= maxCacheReadNanos;
    }
    return missNanos > maxCacheReadNanos && loadNanos * SUSPICIOUS_SPEEDUP_FACTOR < missNanos;
  }
}
