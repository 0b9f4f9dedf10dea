/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import java.util.Arrays;

/** The durations of the most recent loads of one method or cache. Thread-safe. */
public final class LoadTimeStats {
  private final Object lock = new Object();
  private final long[] recentMillis = new long[16];
  private long count;
  private volatile long usualLoadMillis;

  /** Returns the upper quartile, which ignores a few slow keys, or 0 before the first load. */
  public long usualLoadMillis() {
    return usualLoadMillis;
  }

  public void add(long loadMillis) {
    synchronized (lock) {
      recentMillis[(int) (count++ % recentMillis.length)] = loadMillis;
      long[] sorted = Arrays.copyOf(recentMillis, (int) Math.min(count, recentMillis.length));
      Arrays.sort(sorted);
      // Round to the nearest rank, so that the quicker of only two loads does not count as usual.
      usualLoadMillis = sorted[((sorted.length - 1) * 3 + 1) / 4];
    }
  }
}
