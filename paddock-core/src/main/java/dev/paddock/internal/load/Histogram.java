/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import java.util.Map;
import java.util.TreeMap;

/** A histogram of load times that rounds each one up by less than 1%. Not thread-safe. */
final class Histogram {
  private static final int SIGNIFICANT_BITS = 8;

  /** At most 128 entries for each doubling of the longest time. */
  private final TreeMap<Long, Long> counts = new TreeMap<>();

  private long total;

  void record(long millis) {
    int dropped = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(millis) - SIGNIFICANT_BITS);
    counts.merge(millis | ((1L << dropped) - 1), 1L, Long::sum);
    total++;
  }

  void add(Histogram other) {
    other.counts.forEach((millis, count) -> counts.merge(millis, count, Long::sum));
    total += other.total;
  }

  long count() {
    return total;
  }

  /** Returns the shortest time that this percentage of loads did not exceed, or 0 if empty. */
  long percentile(int percent) {
    long seen = 0;
    for (Map.Entry<Long, Long> bucket : counts.entrySet()) {
      seen += bucket.getValue();
      if (seen * 100 >= total * percent) {
        return bucket.getKey();
      }
    }
    return 0;
  }
}
