/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.adopt.ObserveModeStats;
import dev.paddock.internal.aside.AsideKey.WriteTiming;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@code get} without protection, sending the same commands as hand-written code.
 *
 * @param stats null unless the call is measured
 */
record UnprotectedGet<V, E extends Exception>(
    AsideKey<V> key, ValueLoader<? extends V, E> loader, @Nullable ObserveModeStats stats) {
  @Nullable V get() throws E {
    V value = stats == null ? readCachedValue() : stats.<V>readAndCount(this::readCachedValue);
    if (value != null) {
      return value;
    }
    key.checkTimeToLive();
    Runnable end = stats == null ? () -> {} : stats.startLoad();
    try {
      value = loader.load();
    } finally {
      end.run();
    }
    AsideValue<V> result = key.toStorable(value);
    if (result != null) {
      // Do not sample in the caller's pipeline or MULTI, where the extra read would add a reply.
      if (stats != null && key.writeTiming() != WriteTiming.UNKNOWN) {
        stats.sampleAvoidableLoad(this::readCachedValue);
      }
      result.write();
    }
    return value;
  }

  private @Nullable V readCachedValue() {
    V stored = key.read();
    return key.isHit(stored) ? stored : null;
  }
}
