/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import dev.paddock.internal.LruMap;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the loads that application code runs between its own get and put, where Paddock cannot
 * protect them. A put counts if it follows a miss of the same key. Bounded and thread-safe.
 */
public final class UnprotectedLoadCounter {
  private static final int MAX_KEYS = 1_024;

  private final LruMap<Integer, Integer> pendingMissesByHash = new LruMap<>(MAX_KEYS);

  private final Object lock = new Object();
  private final LongAdder loads = new LongAdder();

  public void onMiss(int keyHash) {
    adjustMissCount(keyHash, 1);
  }

  public void onPut(int keyHash) {
    if (!pendingMissesByHash.isEmpty() && adjustMissCount(keyHash, -1) >= 0) {
      loads.increment();
    }
  }

  private int adjustMissCount(int keyHash, int change) {
    synchronized (lock) {
      int open = Objects.requireNonNullElse(pendingMissesByHash.get(keyHash), 0) + change;
      if (open > 0) {
        pendingMissesByHash.put(keyHash, open);
      } else {
        pendingMissesByHash.remove(keyHash);
      }
      return open;
    }
  }

  public long count() {
    return loads.sum();
  }
}
