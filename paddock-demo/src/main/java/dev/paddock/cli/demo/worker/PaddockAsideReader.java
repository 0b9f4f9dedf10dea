/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.CacheAside;
import dev.paddock.Paddock;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.jackson.JacksonCodec;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads through {@link CacheAside}, whose callers wait as with {@code @Cacheable}. */
final class PaddockAsideReader implements CacheReader {
  private static final Duration TIME_TO_LIVE = Duration.ofMillis(CacheSpec.TIME_TO_LIVE_MILLIS);

  private final Paddock paddock;
  private final SimulatedDatabase database;
  private final String prefix;
  private final ConcurrentMap<String, CacheAside<String, Leaderboard>> caches =
      new ConcurrentHashMap<>();

  PaddockAsideReader(Paddock paddock, SimulatedDatabase database, String prefix) {
    this.paddock = paddock;
    this.database = database;
    this.prefix = prefix;
  }

  private CacheAside<String, Leaderboard> cache(CacheSpec spec) {
    return caches.computeIfAbsent(
        spec.name(), name -> paddock.cacheAside(name, JacksonCodec.of(Leaderboard.class)).build());
  }

  private String key(CacheSpec spec) {
    return spec.valueKey(prefix);
  }

  @Override
  public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
    return cache(spec).get(key(spec), TIME_TO_LIVE, () -> database.load(spec));
  }

  /** Lets a value expire. A delete would count as a write, after which a herd loads twice. */
  @Override
  public void seedExpired(CacheSpec spec, Leaderboard value) throws InterruptedException {
    cache(spec).put(key(spec), value, Duration.ofMillis(1));
    TimeUnit.MILLISECONDS.sleep(2);
  }

  @Override
  public void invalidate(CacheSpec spec) {
    cache(spec).delete(key(spec));
  }
}
