/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.internal.LongKeys;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Predicate;

/**
 * Limits the bytes of the long keys in one replay queue, which itself limits only their number. A
 * replay needs the whole key, so a digest would not do. Thread-safe.
 */
public final class LongKeyBudget<T> {
  private static final long MAX_BYTES = 32 << 20;

  private final Predicate<T> isQueued;
  private final Object lock = new Object();

  /** The queued long keys. They are held weakly, because the queue does not report removals. */
  private final Map<T, Integer> lengthByKey = new WeakHashMap<>();

  /**
   * The total length of those keys. Removed keys count until the budget is full and is recomputed.
   */
  private long reservedBytes;

  public LongKeyBudget(Predicate<T> isQueued) {
    this.isQueued = isQueued;
  }

  /** Returns whether a key fits. If it does, the caller must queue this same instance. */
  public boolean tryReserve(T key, int length) {
    if (!LongKeys.isLong(length) || isQueued.test(key)) {
      return true;
    }
    synchronized (lock) {
      if (reservedBytes + length > MAX_BYTES) {
        lengthByKey.keySet().removeIf(isQueued.negate());
        reservedBytes = lengthByKey.values().stream().mapToLong(Integer::longValue).sum();
      }
      if (reservedBytes + length > MAX_BYTES) {
        return false;
      }
      // Remove first, because put would keep an equal key's older instance.
      lengthByKey.remove(key);
      lengthByKey.put(key, length);
      reservedBytes += length;
      return true;
    }
  }
}
