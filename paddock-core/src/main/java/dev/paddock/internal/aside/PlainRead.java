/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.aside.AsideKey.WriteTiming;
import dev.paddock.internal.claim.Observation;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@code get} without protection, sending the same commands as hand-written code.
 *
 * @param observation null unless the call is measured
 */
record PlainRead<V, E extends Exception>(
    AsideKey<V> key, ValueLoader<? extends V, E> loader, @Nullable Observation observation) {
  @Nullable V get() throws E {
    V value = observation == null ? readHit() : observation.<V>readAndCount(this::readHit);
    if (value != null) {
      return value;
    }
    key.checkTimeToLive();
    Runnable end = observation == null ? () -> {} : observation.startLoad();
    try {
      value = loader.load();
    } finally {
      end.run();
    }
    AsideValue<V> result = key.toStorable(value);
    if (result != null) {
      // Skip the sampling read in a pipeline or MULTI, where it would add an unexpected reply.
      if (observation != null && key.writeTiming() != WriteTiming.UNKNOWN) {
        observation.sampleAvoidableLoad(this::readHit);
      }
      result.write();
    }
    return value;
  }

  private @Nullable V readHit() {
    V stored = key.read();
    return key.isHit(stored) ? stored : null;
  }
}
