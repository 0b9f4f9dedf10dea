/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CallOptions;
import dev.paddock.LoadLimit;
import dev.paddock.Lookup;
import dev.paddock.Paddock;
import dev.paddock.jackson.JacksonCodec;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Reads through Paddock's public cache API. */
final class PaddockReading implements Reading {
  /**
   * Far longer than any expected wait, so that a stuck caller shows in the results instead of
   * timing out.
   */
  private static final Duration LONG = Duration.ofSeconds(50);

  private final Paddock paddock;
  private final Source source;
  private final String prefix;
  private final ConcurrentMap<String, Cache<String, Leaderboard>> caches;
  private final Strategy strategy;
  private final String newKeyPrefix = ProcessHandle.current().pid() + "-";
  private final AtomicLong newKeys = new AtomicLong();

  PaddockReading(Paddock paddock, Source source, String prefix) {
    this(paddock, source, prefix, new ConcurrentHashMap<>(), Strategy.PADDOCK_FRESH);
  }

  private PaddockReading(
      Paddock paddock,
      Source source,
      String prefix,
      ConcurrentMap<String, Cache<String, Leaderboard>> caches,
      Strategy strategy) {
    this.paddock = paddock;
    this.source = source;
    this.prefix = prefix;
    this.caches = caches;
    this.strategy = strategy;
  }

  PaddockReading allowingStale() {
    return new PaddockReading(paddock, source, prefix, caches, Strategy.PADDOCK_STALE);
  }

  PaddockReading impatient() {
    return new PaddockReading(paddock, source, prefix, caches, Strategy.PADDOCK_IMPATIENT);
  }

  /** Returns a view of the same caches that reads by another strategy. */
  PaddockReading as(Strategy other) {
    return new PaddockReading(paddock, source, prefix, caches, other);
  }

  private CacheBuilder<String, Leaderboard> builder(Cell cell) {
    CacheBuilder<String, Leaderboard> builder =
        paddock.cache(cell.name(), JacksonCodec.of(Leaderboard.class));
    return switch (strategy) {
      case PADDOCK_PROCESS_LIMIT -> builder.maxConcurrentLoads(ColdStart.LIMIT);
      case PADDOCK_FLEET_LIMIT ->
          builder.loadLimit(
              new LoadLimit(
                  prefix + cell.name(), ColdStart.LIMIT, Duration.ofMillis(cell.leaseMillis())));
      case PADDOCK_SHORT_TTL -> builder.jitter(0);
      case PADDOCK_EARLY_REFRESH -> builder.jitter(0).earlyRefreshAt(EarlyRefresh.REFRESH_AT);
      default -> builder;
    };
  }

  private boolean hasShortTtl() {
    return strategy == Strategy.PADDOCK_SHORT_TTL || strategy == Strategy.PADDOCK_EARLY_REFRESH;
  }

  private Cache<String, Leaderboard> cache(Cell cell) {
    return caches.computeIfAbsent(
        cell.name(),
        name ->
            builder(cell)
                .loader((key, context) -> source.load(cell))
                .keyPrefix(prefix)
                .timeToLive(
                    Duration.ofMillis(
                        hasShortTtl()
                            ? EarlyRefresh.TIME_TO_LIVE_MILLIS
                            : Cell.TIME_TO_LIVE_MILLIS))
                .serveStaleFor(Duration.ofMillis(cell.staleMillis()))
                .leaseFloor(Duration.ofMillis(1))
                .leaseTime(Duration.ofMillis(cell.leaseMillis()))
                .coolDown(Duration.ofMillis(cell.coolDownMillis()))
                .maxWait(LONG)
                .maxLoadTime(LONG)
                .build());
  }

  @Override
  public @Nullable Leaderboard read(Cell cell, Terms terms) {
    Cache<String, Leaderboard> cache = cache(cell);
    if (strategy.readsNewKeys()) {
      return cache.get(newKeyPrefix + newKeys.incrementAndGet());
    }
    if (strategy == Strategy.PADDOCK_STALE || hasShortTtl()) {
      return cache.get(Cell.KEY);
    }
    CallOptions<String, Leaderboard> fresh = cache.options().alwaysFresh();
    return cache.get(
        Cell.KEY,
        (key, context) -> source.load(cell),
        strategy == Strategy.PADDOCK_IMPATIENT
            ? fresh.maxWait(Duration.ofMillis(cell.leaseMillis()))
            : fresh);
  }

  @Override
  public void seedExpired(Cell cell, Leaderboard value) throws InterruptedException {
    Cache<String, Leaderboard> cache = cache(cell);
    CallOptions<String, Leaderboard> shortLived = cache.options().timeToLive(Duration.ofMillis(1));
    cache.put(Cell.KEY, value, shortLived);
    Lookup<Leaderboard> found = cache.lookup(Cell.KEY);
    while (!found.isMissing() && !found.stale()) {
      TimeUnit.MILLISECONDS.sleep(1);
      found = cache.lookup(Cell.KEY);
    }
  }

  void put(Cell cell, Leaderboard value) {
    cache(cell).put(Cell.KEY, value);
  }

  @Override
  public void invalidate(Cell cell) {
    cache(cell).invalidate(Cell.KEY);
  }

  /** Returns the version of the stored value, or 0 if there is none. */
  long storedVersion(Cell cell) {
    Leaderboard value = cache(cell).lookup(Cell.KEY).value();
    return value == null ? 0 : value.version();
  }
}
