/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the current version of one row, and the oldest version that a read may return. A completed
 * invalidation or put raises that minimum for all reads that begin after it.
 */
public final class VersionOracle {
  private long version = 1;
  private long minVersion;
  private long rollbacks;
  private long logicalClock;
  // The logical end time of each put, or Long.MAX_VALUE while it may still take effect.
  private final Map<WriteStart, Long> putEndTimes = new HashMap<>();

  public long version() {
    return version;
  }

  public long incrementVersion() {
    return ++version;
  }

  /** Returns the oldest version that a read starting now may return. */
  public long minVersion() {
    return minVersion;
  }

  public long redisRollbacks() {
    return rollbacks;
  }

  /** The state at the start of an invalidation or put. */
  public record WriteStart(long version, long rollbacks, long tick) {}

  public WriteStart beginWrite() {
    return new WriteStart(version, rollbacks, ++logicalClock);
  }

  /** Records the start of a put, which may take effect at any time until it ends. */
  public WriteStart beginPut() {
    WriteStart begun = beginWrite();
    putEndTimes.put(begun, Long.MAX_VALUE);
    return begun;
  }

  /** Records that a put can no longer take effect, even if its outcome is unknown. */
  public void endPut(WriteStart begun) {
    putEndTimes.put(begun, ++logicalClock);
  }

  /** Records that a write has succeeded, and that every process must now see it. */
  public void onWriteSucceeded(WriteStart begun) {
    raiseMinVersion(begun, endWriteAndGetMinVersion(begun));
  }

  /**
   * Ends a write, and returns the oldest version that can be cached after it. That is the write's
   * own version, unless a concurrent put of an older version may land later.
   */
  public long endWriteAndGetMinVersion(WriteStart begun) {
    if (putEndTimes.containsKey(begun)) {
      putEndTimes.put(begun, ++logicalClock);
    }
    long[] certain = {begun.version()};
    putEndTimes.forEach((put, ended) -> {
      if (ended > begun.tick()) {
        certain[0] = Math.min(certain[0], put.version());
      }
    });
    return certain[0];
  }

  public void raiseMinVersion(WriteStart begun, long certain) {
    // Ignore a write that began before a rollback of Redis, which may have undone the write.
    if (begun.rollbacks() == rollbacks) {
      minVersion = Math.max(minVersion, certain);
    }
  }

  /** Allows reads of any version, because Redis may hold older values again. */
  public void onRollback() {
    rollbacks++;
    minVersion = 0;
  }
}
