/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.ShortLock;
import dev.paddock.spi.StoreKey;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A number for each of the most recently used keys. Thread-safe, and free of locks while empty. */
final class RecentKeys {
  static final int MAX_KEYS = 1024;

  private final ShortLock lock = new ShortLock();
  private final Map<StoreKey, Long> numbers = new LinkedHashMap<>(0, 0.75f, true);
  private volatile boolean empty = true;

  boolean isEmpty() {
    return empty;
  }

  @Nullable Long get(StoreKey key) {
    if (empty) {
      return null;
    }
    lock.lock();
    try {
      return numbers.get(key);
    } finally {
      lock.unlock();
    }
  }

  void put(StoreKey key, long number) {
    lock.lock();
    try {
      numbers.put(key, number);
      if (numbers.size() > MAX_KEYS) {
        numbers.remove(numbers.keySet().iterator().next());
      }
      empty = false;
    } finally {
      lock.unlock();
    }
  }

  void remove(StoreKey key) {
    if (!empty) {
      lock.lock();
      try {
        numbers.remove(key);
        empty = numbers.isEmpty();
      } finally {
        lock.unlock();
      }
    }
  }

  /** Forgets all keys. */
  void clear() {
    lock.lock();
    try {
      numbers.clear();
      empty = true;
    } finally {
      lock.unlock();
    }
  }
}
