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
 * Tells a two-level cache from the local (L1) cache inside it, which often has the same name. It
 * compares their classes, because a manager may return a new cache object for each call.
 */
final class L1CacheDetector {
  private final Map<String, Set<CacheManager>> managersByCacheName = new ConcurrentHashMap<>();
  private final Map<String, Set<Class<?>>> classesByCacheName = new ConcurrentHashMap<>();

  /**
   * Records the manager from which annotated methods get a cache. {@link #isL1Cache} asks that
   * manager for the cache's class, because the application may write before any method has read.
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
   * Returns whether a cache appears to be the L1 of a two-level cache. An L1 has no Redis client,
   * and annotated methods use a cache with the same name but another class.
   */
  boolean isL1Cache(String name, Cache cache) {
    Class<?> type = unwrappedClassOf(cache);
    if (classesByCacheName.getOrDefault(name, Set.of()).contains(type)) {
      return false;
    }
    for (CacheManager manager : managersByCacheName.getOrDefault(name, Set.of())) {
      try {
        Cache declared =
            ForeignCaches.<@Nullable Cache>callWithoutProxies(() -> manager.getCache(name));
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
    Object plain = SpringInternals.unwrapProxy(cache);
    return plain instanceof TransactionAwareCacheDecorator decorator
        ? unwrappedClassOf(decorator.getTargetCache())
        : plain.getClass();
  }
}
