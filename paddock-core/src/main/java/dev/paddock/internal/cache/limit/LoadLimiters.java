/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.LoadLimit;
import dev.paddock.LoadLimitState;
import dev.paddock.internal.cache.store.EngineContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** The fleet-wide load limits of one Paddock, by name. Limits must not be added concurrently. */
public final class LoadLimiters {
  private final EngineContext engine;
  private final Map<String, LoadLimiter> byName = new ConcurrentSkipListMap<>();

  public LoadLimiters(EngineContext engine) {
    this.engine = engine;
  }

  /** Finds or creates a cache's limiter. Call {@link #add} once the cache has been built. */
  public @Nullable LoadLimiter findOrCreate(String cache, @Nullable LoadLimit limit) {
    if (limit == null) {
      return null;
    }
    LoadLimiter existing = byName.get(limit.name());
    if (existing != null && !existing.limit.equals(limit)) {
      throw new IllegalStateException(
          "cache "
              + cache
              + " declares "
              + limit
              + ", but another cache declared "
              + existing.limit
              + ": use the same settings or another name");
    }
    return existing != null ? existing : new LoadLimiter(engine, cache, limit);
  }

  public void add(@Nullable LoadLimiter limiter) {
    if (limiter != null && byName.putIfAbsent(limiter.limit.name(), limiter) == null) {
      limiter.start();
    }
  }

  public List<LoadLimitState> states() {
    return byName.values().stream().map(LoadLimiter::state).toList();
  }

  public List<CompletableFuture<Boolean>> stop() {
    return byName.values().stream().map(limiter -> limiter.unregister(true)).toList();
  }
}
