/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.client.Placement;
import dev.paddock.spring.boot.internal.Capabilities;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * One of the application's cache writers, and the engine of its connection factory.
 *
 * <p>A custom writer or connection factory may change keys, values or the database. Those are
 * adopted <em>indirectly</em>: the engine coordinates loads under a key of its own, and values only
 * ever pass through the application's writer.
 */
public final class WriterBinding {
  private static final String INDIRECT = Placement.SIGNALLED.prefix;

  private final RedisCacheWriter target;
  private final RedisCacheWriter uncounted;
  private final CacheStatisticsCollector statistics;
  private final AdoptedStore store;
  private final StoreWriters siblings;
  private final CacheNames names;
  private final boolean direct;
  private final boolean background;
  private final int scanBatchSize;

  /** The cache or manager in which the writer was found. */
  private final Object owner;

  WriterBinding(RedisCacheWriter target, AdoptedStore store, Object owner, CacheNames names) {
    boolean standard = SpringInternals.isDefault(target);
    this.target = target;
    this.uncounted =
        standard ? target.withStatisticsCollector(CacheStatisticsCollector.none()) : target;
    this.statistics = SpringInternals.statistics(target);
    this.store = store;
    this.siblings = StoreWriters.of(store);
    this.direct = standard && store.route().isPlain();
    this.background = SpringInternals.writesInBackground(target);
    this.scanBatchSize = SpringInternals.scanBatchSize(target);
    this.owner = owner;
    this.names = names;
    if (!direct) {
      store.route().expectSignalledLoads();
      Capabilities.missing(RedisCacheWriter.class, "remove", "clean")
          .ifPresent(
              reason -> {
                throw new IllegalStateException(reason);
              });
    }
  }

  /** Returns a cache, or null if it is to work as it does without Paddock. */
  @Nullable AdoptedCache cache(String name) {
    String configured = names.configuredName(name);
    AdoptedCache cache = store.cache(configured);
    return cache == null || configured.equals(name)
        ? cache
        : new AdoptedCache(name, cache.engine(), cache.options());
  }

  RedisCacheWriter target() {
    return target;
  }

  /** The writer for Paddock's own commands, which the application's statistics do not count. */
  RedisCacheWriter uncounted() {
    return uncounted;
  }

  CacheStatisticsCollector statistics() {
    return statistics;
  }

  public AdoptedStore store() {
    return store;
  }

  void warnOfFailedRevocation() {
    if (!siblings.warned.getAndSet(true)) {
      Logs.of(WriterBinding.class)
          .warn(
              "Paddock could not revoke a lease. Its shard may be down, or a custom connection factory"
                  + " may need the caller's thread. Such writes go ahead, but do not stop the loads in"
                  + " progress.");
    }
  }

  WriteDecorator outbox() {
    return siblings.decorator;
  }

  FactoryRoute route() {
    return store.route();
  }

  public boolean isDirect() {
    return direct;
  }

  boolean targetWritesInBackground() {
    return background;
  }

  /** Whether Paddock sends the writes that the application does not wait for. */
  boolean isBackground() {
    return background && direct;
  }

  int scanBatchSize() {
    return scanBatchSize;
  }

  /** Returns the engine's key, or key pattern, for one of the application's. */
  byte[] engineKey(byte[] key) {
    return (direct ? Placement.DIRECT : Placement.SIGNALLED).engineKey(key);
  }

  byte[] applicationKey(byte[] engineKey) {
    return Arrays.copyOfRange(engineKey, direct ? 0 : INDIRECT.length(), engineKey.length);
  }

  Deleter deleter(String name) {
    return direct
        ? new FactoryDeleter(this, name, count -> {})
        : new CustomWriterDeleter(this, name);
  }

  /** Returns the prefix of a cache's engine keys, or null if it has none or it is not known. */
  @Nullable String prefix(String name) {
    try {
      return new CacheGraph(owner instanceof CacheManager manager ? manager.getCache(name) : owner)
          .all(RedisCache.class)
          .map(RedisCache::getCacheConfiguration)
          .filter(RedisCacheConfiguration::usePrefix)
          .findAny()
          .map(configuration -> (direct ? "" : INDIRECT) + configuration.getKeyPrefixFor(name))
          .orElse(null);
    } catch (RuntimeException e) {
      // A computed prefix may need the context of a request.
      return null;
    }
  }
}
