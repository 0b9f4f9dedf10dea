/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the current version of one row, and its <i>floor</i>: the oldest version that a read may
 * return. A completed invalidation raises the floor for all reads that begin after it.
 */
final class Truth {
  private long version = 1;
  private long floor;
  private long age;
  private long moment;
  // The logical end time of each put, or Long.MAX_VALUE while it may still take effect.
  private final Map<Begun, Long> puts = new HashMap<>();

  long version() {
    return version;
  }

  long change() {
    return ++version;
  }

  /** Returns the oldest version that a read starting now may return. */
  long floor() {
    return floor;
  }

  /** Returns how often Redis has been rolled back to older data. */
  long age() {
    return age;
  }

  /** The state at the start of an invalidation or put. */
  record Begun(long version, long age, long moment) {}

  Begun begin() {
    return new Begun(version, age, ++moment);
  }

  /** Records the start of a put, which may take effect at any time until it ends. */
  Begun beginPut() {
    Begun begun = begin();
    puts.put(begun, Long.MAX_VALUE);
    return begun;
  }

  /** Records that a put can no longer take effect, even if its outcome is unknown. */
  void forgetPut(Begun begun) {
    puts.put(begun, ++moment);
  }

  /** Records that a write has succeeded, and that every process must now see it. */
  void returned(Begun begun) {
    raise(begun, certain(begun));
  }

  /** Ends a write and returns the floor that it guarantees. An older concurrent put lowers that. */
  long certain(Begun begun) {
    if (puts.containsKey(begun)) {
      puts.put(begun, ++moment);
    }
    long[] certain = {begun.version()};
    puts.forEach(
        (put, ended) -> {
          if (ended > begun.moment()) {
            certain[0] = Math.min(certain[0], put.version());
          }
        });
    return certain[0];
  }

  /** Raises the floor for all processes. */
  void raise(Begun begun, long certain) {
    // If Redis was rolled back since the write began, it may have lost the write.
    if (begun.age() == age) {
      floor = Math.max(floor, certain);
    }
  }

  /** Resets the floor, because Redis may hold older values again. */
  void setBack() {
    age++;
    floor = 0;
  }
}
