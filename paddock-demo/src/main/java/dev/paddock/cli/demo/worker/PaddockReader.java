/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CallOptions;
import dev.paddock.LoadLimit;
import dev.paddock.Lookup;
import dev.paddock.Paddock;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.jackson.JacksonCodec;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

final class PaddockReader implements CacheReader {
  /**
   * The caches' {@code maxWait} and {@code maxLoadTime}. It is very long, so that a stuck caller
   * shows up in the results as a long wait instead of timing out early.
   */
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(50);

  private final Paddock paddock;
  private final SimulatedDatabase database;
  private final String prefix;
  private final ConcurrentMap<String, Cache<String, Leaderboard>> caches;
  private final Strategy strategy;
  private final String newKeyPrefix = ProcessHandle.current().pid() + "-";
  private final AtomicLong newKeyCounter = new AtomicLong();

  PaddockReader(Paddock paddock, SimulatedDatabase database, String prefix) {
    this(paddock, database, prefix, new ConcurrentHashMap<>(), Strategy.PADDOCK_FRESH);
  }

  private PaddockReader(
      Paddock paddock,
      SimulatedDatabase database,
      String prefix,
      ConcurrentMap<String, Cache<String, Leaderboard>> caches,
      Strategy strategy) {
    this.paddock = paddock;
    this.database = database;
    this.prefix = prefix;
    this.caches = caches;
    this.strategy = strategy;
  }

  PaddockReader allowingStale() {
    return new PaddockReader(paddock, database, prefix, caches, Strategy.PADDOCK_STALE);
  }

  PaddockReader withShortWait() {
    return new PaddockReader(paddock, database, prefix, caches, Strategy.PADDOCK_SHORT_WAIT);
  }

  /** Returns a reader that shares this reader's caches but uses another strategy. */
  PaddockReader withStrategy(Strategy other) {
    return new PaddockReader(paddock, database, prefix, caches, other);
  }

  private CacheBuilder<String, Leaderboard> builder(CacheSpec spec) {
    CacheBuilder<String, Leaderboard> builder =
        paddock.cache(spec.name(), JacksonCodec.of(Leaderboard.class));
    return switch (strategy) {
      case PADDOCK_PROCESS_LIMIT -> builder.maxConcurrentLoads(CacheSpec.LOAD_LIMIT);
      case PADDOCK_FLEET_LIMIT ->
          builder.loadLimit(
              new LoadLimit(
                  prefix + spec.name(),
                  CacheSpec.LOAD_LIMIT,
                  Duration.ofMillis(spec.leaseMillis())));
      case PADDOCK_SHORT_TTL -> builder.jitter(0);
      case PADDOCK_EARLY_REFRESH ->
          builder.jitter(0).earlyRefreshAt(CacheSpec.REFRESH_AT_TTL_FRACTION);
      default -> builder;
    };
  }

  private boolean hasShortTtl() {
    return strategy == Strategy.PADDOCK_SHORT_TTL || strategy == Strategy.PADDOCK_EARLY_REFRESH;
  }

  private Cache<String, Leaderboard> cache(CacheSpec spec) {
    return caches.computeIfAbsent(
        spec.name(),
        name ->
            builder(spec)
                .loader((key, context) -> database.load(spec))
                .keyPrefix(prefix)
                .timeToLive(
                    Duration.ofMillis(
                        hasShortTtl()
                            ? CacheSpec.SHORT_TIME_TO_LIVE_MILLIS
                            : CacheSpec.TIME_TO_LIVE_MILLIS))
                .serveStaleFor(Duration.ofMillis(spec.staleMillis()))
                .leaseFloor(Duration.ofMillis(1))
                .leaseTime(Duration.ofMillis(spec.leaseMillis()))
                .coolDown(Duration.ofMillis(spec.coolDownMillis()))
                .maxWait(LONG_TIMEOUT)
                .maxLoadTime(LONG_TIMEOUT)
                .build());
  }

  @Override
  public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) {
    Cache<String, Leaderboard> cache = cache(spec);
    if (strategy.readsNewKeys()) {
      return cache.get(newKeyPrefix + newKeyCounter.incrementAndGet());
    }
    if (strategy == Strategy.PADDOCK_STALE || hasShortTtl()) {
      return cache.get(CacheSpec.KEY);
    }
    CallOptions<String, Leaderboard> fresh = cache.options().alwaysFresh();
    return cache.get(
        CacheSpec.KEY,
        (key, context) -> database.load(spec),
        strategy == Strategy.PADDOCK_SHORT_WAIT
            ? fresh.maxWait(Duration.ofMillis(spec.leaseMillis()))
            : fresh);
  }

  @Override
  public void seedExpired(CacheSpec spec, Leaderboard value) throws InterruptedException {
    Cache<String, Leaderboard> cache = cache(spec);
    CallOptions<String, Leaderboard> shortLived = cache.options().timeToLive(Duration.ofMillis(1));
    cache.put(CacheSpec.KEY, value, shortLived);
    Lookup<Leaderboard> found = cache.lookup(CacheSpec.KEY);
    while (!found.isMissing() && !found.stale()) {
      TimeUnit.MILLISECONDS.sleep(1);
      found = cache.lookup(CacheSpec.KEY);
    }
  }

  void put(CacheSpec spec, Leaderboard value) {
    cache(spec).put(CacheSpec.KEY, value);
  }

  @Override
  public void invalidate(CacheSpec spec) {
    cache(spec).invalidate(CacheSpec.KEY);
  }

  /** Returns the version of the stored value, or 0 if there is none. */
  long storedVersion(CacheSpec spec) {
    Leaderboard value = cache(spec).lookup(CacheSpec.KEY).value();
    return value == null ? 0 : value.version();
  }
}
