/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import dev.paddock.spi.StoreKey;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A bounded map that drops its least recently used entries. It is thread-safe, and lookups take no
 * lock while it is empty. Adopted caches use it because they must work without Caffeine.
 *
 * <p>It keeps only the {@linkplain LongKeys digest} of a long {@link StoreKey}.
 */
public final class LruMap<K, V> {
  private final Object lock = new Object();
  private final Map<Object, V> entries = new LinkedHashMap<>(0, 0.75f, true);
  private final long maxWeight;
  private final ToIntFunction<V> weigher;
  private long totalWeight;
  private volatile boolean empty = true;

  public LruMap(int maxSize) {
    this(maxSize, value -> 1);
  }

  public LruMap(long maxWeight, ToIntFunction<V> weigher) {
    this.maxWeight = maxWeight;
    this.weigher = weigher;
  }

  public boolean isEmpty() {
    return empty;
  }

  public @Nullable V get(K key) {
    if (empty) {
      return null;
    }
    Object id = identify(key);
    synchronized (lock) {
      return entries.get(id);
    }
  }

  public List<V> values() {
    synchronized (lock) {
      return List.copyOf(entries.values());
    }
  }

  /** Stores a value. If the value alone exceeds the maximum weight, removes the key instead. */
  public void put(K key, V value) {
    Object id = identify(key);
    updateUnderLock(() -> {
      subtractWeight(entries.remove(id));
      if (weigher.applyAsInt(value) <= maxWeight) {
        entries.put(id, value);
        totalWeight += weigher.applyAsInt(value);
      }
      Iterator<V> oldestFirst = entries.values().iterator();
      while (totalWeight > maxWeight) {
        subtractWeight(oldestFirst.next());
        oldestFirst.remove();
      }
    });
  }

  public void remove(K key) {
    if (!empty) {
      Object id = identify(key);
      updateUnderLock(() -> subtractWeight(entries.remove(id)));
    }
  }

  public void removeIf(Predicate<V> test) {
    updateUnderLock(() -> {
      entries.values().removeIf(test);
      totalWeight = entries.values().stream().mapToLong(weigher::applyAsInt).sum();
    });
  }

  public void clear() {
    removeIf(value -> true);
  }

  private Object identify(K key) {
    return key instanceof StoreKey storeKey ? LongKeys.identify(storeKey) : key;
  }

  private void subtractWeight(@Nullable V removed) {
    totalWeight -= removed == null ? 0 : weigher.applyAsInt(removed);
  }

  private void updateUnderLock(Runnable change) {
    synchronized (lock) {
      change.run();
      empty = entries.isEmpty();
    }
  }
}
