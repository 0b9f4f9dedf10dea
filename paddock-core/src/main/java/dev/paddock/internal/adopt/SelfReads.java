/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.internal.adopt.KeysInUse.KeyState;
import dev.paddock.internal.adopt.KeysInUse.Sighting;
import dev.paddock.internal.load.LoadTimes;

/**
 * Recognizes a refresh that has got its result from the cache itself, by how quick it was. Storing
 * that result would keep the value alive forever. Thread-safe; a race only skews a measurement.
 */
final class SelfReads {
  /** How many times quicker than a miss a refresh has to be. */
  private static final int FAR_QUICKER = 4;

  /** A read of the cache is one round trip, and decoding and noise come on top. */
  private static final int READ_ROUND_TRIPS = 3;

  private static final long READ_SLACK_NANOS = MILLISECONDS.toNanos(1);

  private final LoadTimes misses = new LoadTimes();
  private volatile long lastRoundTripNanos = Long.MAX_VALUE;

  /** The longest that a read of the cache is expected to take. */
  private volatile long readNanos;

  /** A load after a miss has yielded a value. */
  void onMiss(KeyState key, long loadNanos) {
    misses.add(NANOSECONDS.toMillis(loadNanos) + 1);
    key.missNanos = Math.max(1, loadNanos);
    key.doomed = null;
  }

  /** Takes the quicker of the last two, so that one pause raises no alarm. */
  void onRoundTrip(long nanos) {
    readNanos = READ_ROUND_TRIPS * Math.min(nanos, lastRoundTripNanos) + READ_SLACK_NANOS;
    lastRoundTripNanos = nanos;
  }

  /**
   * Judges a refresh that has yielded unchanged bytes. A suspicion lasts until the value expires,
   * because one of many further attempts would be slow by chance.
   */
  boolean suspects(KeyState key, long loadNanos, long nowNanos) {
    Sighting doomed = key.doomed;
    if (doomed != null && !doomed.hasExpired(nowNanos)) {
      return true;
    }
    boolean quick = isQuick(key, loadNanos);
    key.doomed = quick ? key.sighting : null;
    return quick;
  }

  private boolean isQuick(KeyState key, long loadNanos) {
    // A miss that was as quick as a read may have found a value that had just been stored.
    long missNanos =
        key.missNanos > readNanos ? key.missNanos : MILLISECONDS.toNanos(misses.usualMillis());
    if (missNanos == 0) {
      return loadNanos <= readNanos;
    }
    return missNanos > readNanos && loadNanos * FAR_QUICKER < missNanos;
  }
}
