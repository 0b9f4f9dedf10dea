/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.internal.cache.adopt.miss.ValueAccess;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * One of the application's cache writers, and the engine of its connection factory.
 *
 * <p>A custom writer or connection factory may change keys, values or the database. Its caches are
 * adopted <em>indirectly</em>: the engine coordinates loads under a key of its own, and values only
 * ever pass through the application's writer. Key prefixes are looked up on each use, because
 * caches are created at runtime and a prefix may depend on the request.
 *
 * <p>Callers use {@link #allowsDirectAccess} to choose a {@code ProtectedEntry} or {@code Deleter}.
 * This class cannot create those objects itself without a dependency cycle.
 */
public abstract sealed class WriterBinding {
  private final RedisCacheWriter target;
  private final RedisCacheWriter writerWithoutStats;
  private final CacheStatisticsCollector statistics;
  private final AdoptedStore store;
  private final SharedState sharedState;
  private final ValueAccess placement;
  private final Function<String, @Nullable String> keyPrefixOfCache;
  private final boolean targetWritesInBackground;
  private final boolean targetLocksInBackground;
  private final KeyLister keyLister;
  private final Function<AdoptedCache, @Nullable String> whyNoStaleValues;

  /** Has only the caches that set {@code serve-stale-for} by name. */
  private final Map<String, Duration> stalePeriods = new ConcurrentHashMap<>();

  record SharedState(
      AdoptedStore store,
      Supplier<OutboxRecorder> outboxRecorder,
      AtomicBoolean warnedOfFailedRevocation,
      AtomicBoolean warnedOfUnrepeatedEviction) {}

  static WriterBinding of(
      RedisCacheWriter target,
      SharedState state,
      Function<String, @Nullable String> prefixes,
      Function<AdoptedCache, @Nullable String> whyNoStaleValues) {
    return SpringInternals.isDefaultWriter(target) && state.store().route().hasPlainFactory()
        ? new DefaultBinding(target, state, prefixes, whyNoStaleValues)
        : new CustomBinding(target, state, prefixes, whyNoStaleValues);
  }

  private WriterBinding(
      RedisCacheWriter target,
      SharedState sharedState,
      Function<String, @Nullable String> keyPrefixOfCache,
      Function<AdoptedCache, @Nullable String> whyNoStaleValues,
      ValueAccess placement) {
    boolean standard = SpringInternals.isDefaultWriter(target);
    this.target = target;
    this.writerWithoutStats =
        standard ? target.withStatisticsCollector(CacheStatisticsCollector.none()) : target;
    this.statistics = SpringInternals.statistics(target);
    this.store = sharedState.store();
    this.sharedState = sharedState;
    this.placement = placement;
    this.keyPrefixOfCache = keyPrefixOfCache;
    this.whyNoStaleValues = whyNoStaleValues;
    this.targetWritesInBackground = SpringInternals.writesInBackground(target);
    this.targetLocksInBackground =
        targetWritesInBackground && SpringInternals.mayLockDuringLoad(target);
    this.keyLister = new KeyLister(SpringInternals.scanBatchSize(target), true);
  }

  RedisCacheWriter target() {
    return target;
  }

  /** Returns a copy of Spring's writer that keeps no statistics, or a custom writer as it is. */
  RedisCacheWriter writerWithoutStats() {
    return writerWithoutStats;
  }

  CacheStatisticsCollector statistics() {
    return statistics;
  }

  public AdoptedStore store() {
    return store;
  }

  void warnOfFailedRevocation() {
    if (!sharedState.warnedOfFailedRevocation().getAndSet(true)) {
      Logs.of(WriterBinding.class)
          .warn(
              "Paddock could not revoke a lease. Its shard may be down, or a custom connection factory"
                  + " may need the caller's thread. Such writes go ahead, but do not stop the loads in"
                  + " progress.");
    }
  }

  /** Covers what the startup check cannot know, such as which of several managers has the cache. */
  void warnOfUnrepeatedEviction(String cache) {
    if (!sharedState.warnedOfUnrepeatedEviction().getAndSet(true)) {
      Logs.of(WriterBinding.class)
          .warn(
              "An eviction of cache "
                  + Logs.escape(cache)
                  + " is not repeated, because evict-again-after does not work with a custom"
                  + " cache writer, batch strategy or connection factory.");
    }
  }

  OutboxRecorder outboxRecorder() {
    return sharedState.outboxRecorder().get();
  }

  FactoryRoute route() {
    return store.route();
  }

  public boolean allowsDirectAccess() {
    return placement == ValueAccess.DIRECT;
  }

  /** Returns whether this is Spring's locking writer, whose reads wait for the cache's lock. */
  public boolean locksForReads() {
    return allowsDirectAccess() && SpringInternals.mayLockDuringLoad(target);
  }

  /** Returns how long Redis keeps a cache's values after their TTL, which is usually zero. */
  Duration keepsStaleValuesFor(AdoptedCache cache) {
    return cache.options().serveStaleFor().isZero()
        ? Duration.ZERO
        : stalePeriods.computeIfAbsent(
            cache.name(), _ -> cache.options().serveStaleForUnless(whyNoStaleValues.apply(cache)));
  }

  boolean targetWritesInBackground() {
    return targetWritesInBackground;
  }

  /** Returns whether a background put first takes a lock, so that an eviction can overtake it. */
  boolean locksForBackgroundWrites() {
    return targetLocksInBackground && sendsWritesInBackground();
  }

  abstract boolean sendsWritesInBackground();

  abstract boolean leaseAndValueShareServer();

  abstract @Nullable EarlyRefresher earlyRefresher(AdoptedCache cache);

  /** Returns the circuit breaker of a key's server, or null if that server is not known. */
  abstract @Nullable ReadCircuitBreaker circuitBreaker(AdoptedCache cache, byte[] key);

  KeyLister keyLister() {
    return keyLister;
  }

  /** Converts an application's key or pattern to the one under which the engine takes leases. */
  byte[] engineKey(byte[] key) {
    return placement.engineKey(key);
  }

  byte[] applicationKey(byte[] engineKey) {
    return Arrays.copyOfRange(engineKey, placement.prefix.length(), engineKey.length);
  }

  /** Returns a cache's key prefix as an {@link #engineKey}, or null if no prefix is known. */
  @Nullable String engineKeyPrefix(String name) {
    String prefix = keyPrefixOfCache.apply(name);
    return prefix == null ? null : placement.prefix + prefix;
  }

  /** Spring's own writer on a plain connection factory. The engine reads and writes its values. */
  private static final class DefaultBinding extends WriterBinding {
    DefaultBinding(
        RedisCacheWriter target,
        SharedState state,
        Function<String, @Nullable String> prefixes,
        Function<AdoptedCache, @Nullable String> whyNoStaleValues) {
      super(target, state, prefixes, whyNoStaleValues, ValueAccess.DIRECT);
    }

    @Override
    boolean sendsWritesInBackground() {
      return targetWritesInBackground();
    }

    @Override
    boolean leaseAndValueShareServer() {
      return true;
    }

    @Override
    @Nullable EarlyRefresher earlyRefresher(AdoptedCache cache) {
      return cache.protector().earlyRefresher();
    }

    @Override
    ReadCircuitBreaker circuitBreaker(AdoptedCache cache, byte[] key) {
      return cache.protector().circuitBreakerFor(key, store().shardOf(key));
    }
  }

  /** A custom writer or factory. The engine knows neither the server nor the TTL of its values. */
  private static final class CustomBinding extends WriterBinding {
    CustomBinding(
        RedisCacheWriter target,
        SharedState state,
        Function<String, @Nullable String> prefixes,
        Function<AdoptedCache, @Nullable String> whyNoStaleValues) {
      super(target, state, prefixes, whyNoStaleValues, ValueAccess.SIGNALLED);
      route().expectSignalledLoads();
      SpringFeatures.describeMissingMethod(RedisCacheWriter.class, "remove", "clean")
          .ifPresent(reason -> {
            throw new IllegalStateException(reason);
          });
    }

    @Override
    boolean sendsWritesInBackground() {
      return false;
    }

    @Override
    boolean leaseAndValueShareServer() {
      return route().hasPlainFactory() && route().serverState().isCrossSlotAtomic();
    }

    @Override
    @Nullable EarlyRefresher earlyRefresher(AdoptedCache cache) {
      return null;
    }

    @Override
    @Nullable ReadCircuitBreaker circuitBreaker(AdoptedCache cache, byte[] key) {
      return null;
    }
  }
}
