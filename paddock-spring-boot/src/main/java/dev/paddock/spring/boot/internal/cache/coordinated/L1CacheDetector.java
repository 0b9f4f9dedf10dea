/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;

/**
 * Tells a two-level cache from the local (L1) cache inside it, which often has the same name. It
 * compares their classes, because a manager may return a new cache object for each call.
 */
final class L1CacheDetector {
  private record CacheSource(CacheManager manager, String cacheName) {}

  private final Map<String, Set<CacheSource>> sourcesByEngineName = new ConcurrentHashMap<>();
  private final Map<String, Set<Class<?>>> classesByEngineName = new ConcurrentHashMap<>();

  /**
   * Records the manager from which annotated methods get a cache. {@link #isL1Cache} asks that
   * manager for the cache's class, because the application may write before any method has read.
   */
  void recordManager(String name, CacheManager manager) {
    sourcesByEngineName
        .computeIfAbsent(CacheOptions.engineCacheName(name), any -> ConcurrentHashMap.newKeySet())
        .add(new CacheSource(manager, name));
  }

  void recordCacheClass(String engineName, Cache cache) {
    classesByEngineName
        .computeIfAbsent(engineName, any -> ConcurrentHashMap.newKeySet())
        .add(unwrappedClassOf(cache));
  }

  /**
   * Returns whether a cache appears to be the L1 of a two-level cache. An L1 has no Redis client,
   * and annotated methods use a cache with the same name but another class.
   */
  boolean isL1Cache(String engineName, Cache cache) {
    Class<?> type = unwrappedClassOf(cache);
    if (classesByEngineName.getOrDefault(engineName, Set.of()).contains(type)) {
      return false;
    }
    for (CacheSource source : sourcesByEngineName.getOrDefault(engineName, Set.of())) {
      try {
        Cache declared =
            CoordinatedCaches.<@Nullable Cache>callWithoutProxies(
                () -> source.manager.getCache(source.cacheName));
        if (declared != null) {
          recordCacheClass(engineName, declared);
        }
      } catch (RuntimeException e) {
        // Assume that it is not an L1 cache. A tenant's manager may throw outside a request.
        return false;
      }
    }
    Set<Class<?>> used = classesByEngineName.get(engineName);
    return used != null && !used.contains(type) && !CoordinatedCaches.reachesRedis(cache);
  }

  private static Class<?> unwrappedClassOf(Cache cache) {
    Object plain = SpringInternals.unwrapProxy(cache);
    return plain instanceof TransactionAwareCacheDecorator decorator
        ? unwrappedClassOf(decorator.getTargetCache())
        : plain.getClass();
  }
}
