/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.foreign;

import dev.paddock.spring.boot.internal.SpringInternals;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;

/**
 * Distinguishes a two-level cache that annotated methods use from its local (L1) cache, which often
 * has the same name. It compares classes, because a manager may return a new object for each call.
 */
final class L1CacheDetector {
  private final Map<String, Set<CacheManager>> managersByCacheName = new ConcurrentHashMap<>();
  private final Map<String, Set<Class<?>>> classesByCacheName = new ConcurrentHashMap<>();

  /**
   * Records the manager that an annotation uses, so that {@link #isL1Cache} can ask it for the
   * cache. That is needed if the application writes to the cache before any method has read it.
   */
  void recordManager(String name, CacheManager manager) {
    managersByCacheName.computeIfAbsent(name, any -> ConcurrentHashMap.newKeySet()).add(manager);
  }

  void recordCacheClass(String name, Cache cache) {
    classesByCacheName
        .computeIfAbsent(name, any -> ConcurrentHashMap.newKeySet())
        .add(unwrappedClassOf(cache));
  }

  /**
   * Returns whether a cache appears to be the L1 of a two-level cache: annotated methods use
   * another class under its name, and it has no Redis client.
   */
  boolean isL1Cache(String name, Cache cache) {
    Class<?> type = unwrappedClassOf(cache);
    if (classesByCacheName.getOrDefault(name, Set.of()).contains(type)) {
      return false;
    }
    for (CacheManager manager : managersByCacheName.getOrDefault(name, Set.of())) {
      try {
        Cache declared =
            ForeignCaches.<@Nullable Cache>bypassingProxies(() -> manager.getCache(name));
        if (declared != null) {
          recordCacheClass(name, declared);
        }
      } catch (RuntimeException e) {
        // Assume that it is not an L1 cache. A tenant's manager may throw outside a request.
        return false;
      }
    }
    Set<Class<?>> used = classesByCacheName.get(name);
    return used != null && !used.contains(type) && !ForeignCaches.reachesRedis(cache);
  }

  private static Class<?> unwrappedClassOf(Cache cache) {
    Object plain = SpringInternals.unproxied(cache);
    return plain instanceof TransactionAwareCacheDecorator decorator
        ? unwrappedClassOf(decorator.getTargetCache())
        : plain.getClass();
  }
}
