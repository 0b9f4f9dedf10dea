/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import dev.paddock.internal.claim.BypassMode;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.WriteSequencer;
import dev.paddock.spring.boot.internal.near.NearCopies;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An adopted cache's name, options and load engine. Several caches may share an engine.
 *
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
    return coordinator().withJitter(key, own == null ? requested : own);
  }

  public Coordinator coordinator() {
    return Coordinator.of(engine);
  }

  /** Returns the cache's state in OFF or OBSERVE mode, or null while protection is on. */
  public @Nullable BypassMode bypass() {
    return coordinator().bypass();
  }

  public WriteSequencer writeSequencer() {
    return coordinator().writeSequencer();
  }
}
