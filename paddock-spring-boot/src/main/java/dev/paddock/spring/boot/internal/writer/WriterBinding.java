/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import dev.paddock.internal.claim.Circuit;
import dev.paddock.internal.claim.Refreshes;
import dev.paddock.internal.client.Placement;
import dev.paddock.spring.boot.internal.Capabilities;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.transaction.OutboxRecorder;
import java.util.Arrays;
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
 * ever pass through the application's writer. Key prefixes come from a function, because caches are
 * created at runtime and a prefix may depend on the request.
 *
 * <p>Callers ask {@link #allowsDirectAccess} to choose an entry or a deleter, because a binding
 * that created those would form a class cycle with them.
 */
public abstract sealed class WriterBinding {
  private final RedisCacheWriter target;
  private final RedisCacheWriter withoutStatistics;
  private final CacheStatisticsCollector statistics;
  private final AdoptedStore store;
  private final StoreContext storeContext;
  private final Placement placement;
  private final Function<String, @Nullable String> keyPrefixOfCache;
  private final boolean targetWritesInBackground;
  private final int scanBatchSize;

  record StoreContext(
      AdoptedStore store,
      Supplier<OutboxRecorder> recorder,
      AtomicBoolean warnedOfFailedRevocation) {}

  static WriterBinding of(
      RedisCacheWriter target, StoreContext shared, Function<String, @Nullable String> prefixes) {
    return SpringInternals.isDefaultWriter(target) && shared.store().route().hasPlainFactory()
        ? new Direct(target, shared, prefixes)
        : new Indirect(target, shared, prefixes);
  }

  private WriterBinding(
      RedisCacheWriter target,
      StoreContext storeContext,
      Function<String, @Nullable String> keyPrefixOfCache,
      Placement placement) {
    boolean standard = SpringInternals.isDefaultWriter(target);
    this.target = target;
    this.withoutStatistics =
        standard ? target.withStatisticsCollector(CacheStatisticsCollector.none()) : target;
    this.statistics = SpringInternals.statistics(target);
    this.store = storeContext.store();
    this.storeContext = storeContext;
    this.placement = placement;
    this.keyPrefixOfCache = keyPrefixOfCache;
    this.targetWritesInBackground = SpringInternals.writesInBackground(target);
    this.scanBatchSize = SpringInternals.scanBatchSize(target);
  }

  RedisCacheWriter target() {
    return target;
  }

  /** Returns a copy of Spring's writer that keeps no statistics, or a custom writer as it is. */
  RedisCacheWriter withoutStatistics() {
    return withoutStatistics;
  }

  CacheStatisticsCollector statistics() {
    return statistics;
  }

  public AdoptedStore store() {
    return store;
  }

  void warnOfFailedRevocation() {
    if (!storeContext.warnedOfFailedRevocation().getAndSet(true)) {
      Logs.of(WriterBinding.class)
          .warn(
              "Paddock could not revoke a lease. Its shard may be down, or a custom connection factory"
                  + " may need the caller's thread. Such writes go ahead, but do not stop the loads in"
                  + " progress.");
    }
  }

  OutboxRecorder recorder() {
    return storeContext.recorder().get();
  }

  FactoryRoute route() {
    return store.route();
  }

  public boolean allowsDirectAccess() {
    return placement == Placement.DIRECT;
  }

  boolean targetWritesInBackground() {
    return targetWritesInBackground;
  }

  abstract boolean sendsWritesInBackground();

  abstract boolean revokesOnSameServer();

  /** Returns the cache's early refresh state, or null if this writer does not refresh early. */
  abstract @Nullable Refreshes earlyRefreshes(AdoptedCache cache);

  /** Returns the circuit breaker of a key's server, or null if that server is not known. */
  abstract @Nullable Circuit circuit(AdoptedCache cache, byte[] key);

  int scanBatchSize() {
    return scanBatchSize;
  }

  /** Converts an application's key or pattern to the one under which the engine takes leases. */
  byte[] engineKey(byte[] key) {
    return placement.engineKey(key);
  }

  byte[] applicationKey(byte[] engineKey) {
    return Arrays.copyOfRange(engineKey, placement.prefix.length(), engineKey.length);
  }

  /** Returns the prefix of a cache's engine keys, or null if it has none or it is not known. */
  @Nullable String engineKeyPrefix(String name) {
    String prefix = keyPrefixOfCache.apply(name);
    return prefix == null ? null : placement.prefix + prefix;
  }

  /** Spring's own writer on a plain connection factory. The engine reads and writes its values. */
  private static final class Direct extends WriterBinding {
    Direct(
        RedisCacheWriter target, StoreContext shared, Function<String, @Nullable String> prefixes) {
      super(target, shared, prefixes, Placement.DIRECT);
    }

    @Override
    boolean sendsWritesInBackground() {
      return targetWritesInBackground();
    }

    @Override
    boolean revokesOnSameServer() {
      return true;
    }

    @Override
    @Nullable Refreshes earlyRefreshes(AdoptedCache cache) {
      return cache.coordinator().refreshes();
    }

    @Override
    Circuit circuit(AdoptedCache cache, byte[] key) {
      return cache.coordinator().circuit(key, store().shardOf(key));
    }
  }

  /** A custom writer or factory. The engine knows neither the server nor the TTL of its values. */
  private static final class Indirect extends WriterBinding {
    Indirect(
        RedisCacheWriter target, StoreContext shared, Function<String, @Nullable String> prefixes) {
      super(target, shared, prefixes, Placement.SIGNALLED);
      route().expectSignalledLoads();
      Capabilities.describeMissingMethod(RedisCacheWriter.class, "remove", "clean")
          .ifPresent(
              reason -> {
                throw new IllegalStateException(reason);
              });
    }

    @Override
    boolean sendsWritesInBackground() {
      return false;
    }

    @Override
    boolean revokesOnSameServer() {
      return route().hasPlainFactory() && route().server().isCrossSlotAtomic();
    }

    @Override
    @Nullable Refreshes earlyRefreshes(AdoptedCache cache) {
      return null;
    }

    @Override
    @Nullable Circuit circuit(AdoptedCache cache, byte[] key) {
      return null;
    }
  }
}
