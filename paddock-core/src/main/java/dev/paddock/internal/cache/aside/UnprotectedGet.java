/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.aside.AsideKey.WriteTiming;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@code get} without protection, sending the same commands as hand-written code.
 *
 * @param stats null unless the call is measured
 */
record UnprotectedGet<V>(AsideKey<V> key, @Nullable ObserveModeStats stats) {
  <E extends Exception> @Nullable V get(ValueLoader<? extends V, E> loader) throws E {
    V value = readAndCount();
    if (value == null) {
      value = load(loader, stats);
      store(value);
    }
    return value;
  }

  KeyRead<V> readForPage() {
    V value = readAndCount();
    return value == null ? new KeyRead.Unprotected<>(this::store) : new KeyRead.Hit<>(value);
  }

  private @Nullable V readAndCount() {
    Supplier<@Nullable V> read =
        key.prefetched == null ? this::readCachedValue : key.prefetched::value;
    V value = stats == null ? read.get() : stats.<V>readAndCount(read);
    if (value == null) {
      key.checkTimeToLive();
    }
    return value;
  }

  static <T, E extends Exception> @Nullable T load(
      ValueLoader<T, E> loader, @Nullable ObserveModeStats stats) throws E {
    Runnable end = stats == null ? () -> {} : stats.startLoad();
    try {
      return loader.load();
    } finally {
      end.run();
    }
  }

  private void store(@Nullable V value) {
    AsideValue<V> result = key.toStorable(value);
    if (result != null) {
      // Do not sample in the caller's pipeline or MULTI, where the extra read would add a reply.
      if (stats != null && key.writeTiming() != WriteTiming.UNKNOWN) {
        stats.sampleAvoidableLoad(this::readCachedValue);
      }
      result.write();
    }
  }

  private @Nullable V readCachedValue() {
    V stored = key.read();
    return key.isHit(stored) ? stored : null;
  }
}
