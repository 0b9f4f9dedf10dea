/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import dev.paddock.spring.boot.internal.cache.WeakIdentityMap;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCache;

/**
 * Detects that a cache manager renames its caches, for example by adding a tenant. It compares the
 * names in an annotation with the names of the caches that a call resolves.
 *
 * <p>A decorator can hide a cache's name in Redis. Decorators are unwrapped only if the declared
 * name has its own properties or a mode set at runtime. For other names, a missed rename affects
 * only the report, which lists the cache separately. It also groups their renamed caches beyond the
 * first 10,000 as {@code (other)}.
 */
public final class RenameDetector {
  private final PaddockProperties properties;
  private final ProtectionSwitch protectionSwitch;
  private final Map<Cache, String> redisNameByDecorator = new WeakIdentityMap<>();

  RenameDetector(PaddockProperties properties, ProtectionSwitch protectionSwitch) {
    this.properties = properties;
    this.protectionSwitch = protectionSwitch;
  }

  public void recordRenames(Set<String> names, Collection<? extends Cache> caches) {
    if (names.size() != caches.size()) {
      return;
    }
    Iterator<? extends Cache> resolved = caches.iterator();
    for (String name : names) {
      Cache cache = resolved.next();
      boolean hasOwnSettings =
          CacheOptions.isConfigured(name, properties) || protectionSwitch.hasModeOverride(name);
      // Look behind a decorator only if needed, because doing so is slow. It uses reflection, and
      // each call may get a new decorator.
      String actual = hasOwnSettings ? nameInRedis(cache) : cache.getName();
      if (actual != null && !names.contains(actual)) {
        protectionSwitch.onRenamed(name, actual, hasOwnSettings);
      }
    }
  }

  public String configuredName(String name) {
    return protectionSwitch.aliases().configuredName(name);
  }

  private String nameInRedis(Cache cache) {
    // A mocked decorator has no target.
    if (cache instanceof TransactionAwareCacheDecorator decorator
        && decorator.getTargetCache() != null) {
      return nameInRedis(decorator.getTargetCache());
    }
    return cache instanceof RedisCache
        ? cache.getName()
        : redisNameByDecorator.computeIfAbsent(cache, RenameDetector::nameBehindDecorator);
  }

  private static String nameBehindDecorator(Cache decorator) {
    var names =
        new CacheGraph(decorator).nodesOfType(RedisCache.class).map(Cache::getName).toList();
    return names.size() == 1 ? names.get(0) : decorator.getName();
  }
}
