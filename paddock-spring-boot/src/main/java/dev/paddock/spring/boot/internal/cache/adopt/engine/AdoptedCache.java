/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.spring.boot.internal.cache.adopt.near.NearCopies;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An adopted cache's name, options and load engine. Several caches may share an engine.
 *
 * @param engine for the outbox and for monitoring, which treat every cache alike. Loads and the
 *     application's writes go through {@link #protector}
 * @param nearCopies null if the cache has no near cache
 */
public record AdoptedCache(
    String name,
    dev.paddock.Cache<Object, Object> engine,
    AdoptedOptions options,
    @Nullable NearCopies nearCopies) {
  /** Returns the TTL to store a key with, after applying Paddock's TTL and jitter properties. */
  public @Nullable Duration timeToLive(byte[] key, @Nullable Duration requested) {
    Duration own = options.timeToLive();
    return protector().withJitter(key, own == null ? requested : own);
  }

  public Protector protector() {
    return Protector.of(engine);
  }

  /** Returns the cache's state in OFF or OBSERVE mode, or null while protection is on. */
  public @Nullable UnprotectedMode unprotectedMode() {
    return protector().unprotectedMode();
  }

  public WriteSequencer writeSequencer() {
    return protector().writeSequencer();
  }
}
