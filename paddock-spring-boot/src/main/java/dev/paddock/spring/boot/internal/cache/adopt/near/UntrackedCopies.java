/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A near cache with {@code near-tracking=false}, which never learns of other clients' writes. A
 * read adds its own placeholder before it is sent. The copy's TTL counts from then, so a slow reply
 * cannot make reads more stale.
 */
final class UntrackedCopies extends NearCopies {
  private final BooleanSupplier stopped;

  UntrackedCopies(
      String cache, NearMap map, Duration ttl, Environment environment, BooleanSupplier stopped) {
    super(cache, map, ttl, environment);
    this.stopped = stopped;
  }

  @Override
  public @Nullable NearEntry find(KeyRange key) {
    long now = environment.nanoTime();
    if (isSuspended(now)) {
      return null;
    }
    NearEntry entry = entries.get(key, now);
    if (entry != null) {
      return entry;
    }
    NearEntry placeholder = new NearEntry(now + timeToLiveNanos, null);
    boolean added = entries.add(key, placeholder);
    // Check after adding, so that a concurrent shutdown cannot leak part of the heap budget.
    if (stopped.getAsBoolean()) {
      entries.drop(key);
    }
    return added ? placeholder : null;
  }
}
