/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.internal.LruMap;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A map bounded by weight whose expired entries are freed even when nobody reads them. */
final class ExpiringMap<T> {
  private static final long SWEEP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Entry<T>(T value, int weight, long expiresAtNanos) {}

  private final EngineContext engine;
  private final LruMap<StoreKey, Entry<T>> entries;
  private final AtomicBoolean sweepScheduled = new AtomicBoolean();

  ExpiringMap(EngineContext engine, long maxWeight) {
    this.engine = engine;
    this.entries = new LruMap<>(maxWeight, Entry::weight);
  }

  @Nullable T get(StoreKey key) {
    Entry<T> entry = entries.get(key);
    return entry == null || isExpired(entry) ? null : entry.value;
  }

  void put(StoreKey key, T value, int weight, long nanos) {
    entries.put(key, new Entry<>(value, weight, engine.env().nanoTime() + nanos));
    scheduleSweep();
  }

  void remove(StoreKey key) {
    entries.remove(key);
  }

  void clear() {
    entries.clear();
  }

  private boolean isExpired(Entry<T> entry) {
    return entry.expiresAtNanos - engine.env().nanoTime() <= 0;
  }

  private void scheduleSweep() {
    if (sweepScheduled.compareAndSet(false, true)) {
      engine.schedule(this::sweep, SWEEP_INTERVAL_NANOS);
    }
  }

  private void sweep() {
    entries.removeIf(this::isExpired);
    sweepScheduled.set(false);
    if (!entries.isEmpty() && !engine.isClosed()) {
      scheduleSweep();
    }
  }
}
