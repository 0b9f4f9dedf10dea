/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adoption;

import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.internal.WeakIdentityMap;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCache;

/**
 * Finds the properties of a cache that its manager renames, as tenant managers do. Only an
 * annotated call shows which name became which.
 */
public final class CacheNames {
  /** Every call teaches its names again, so forgetting one costs nothing. */
  private static final int MAX_NAMES = 10_000;

  private final PaddockProperties properties;
  private final boolean anyConfigured;
  private final Map<String, String> declared = new ConcurrentHashMap<>();
  private final Map<Cache, String> decorated = new WeakIdentityMap<>();

  CacheNames(PaddockProperties properties) {
    this.properties = properties;
    this.anyConfigured = CacheOptions.names(properties).size() > 1;
  }

  /** Notes the caches that an annotation's names were resolved to. */
  public void learn(Set<String> names, Collection<? extends Cache> caches) {
    if (!anyConfigured || names.size() != caches.size()) {
      return;
    }
    Iterator<? extends Cache> resolved = caches.iterator();
    for (String name : names) {
      Cache cache = resolved.next();
      if (CacheOptions.isConfigured(name, properties)) {
        String actual = nameInRedis(cache);
        if (!declared.containsKey(actual) && !CacheOptions.isConfigured(actual, properties)) {
          if (declared.size() >= MAX_NAMES) {
            declared.clear();
          }
          declared.putIfAbsent(actual, name);
        }
      }
    }
  }

  /** Returns the name under which a cache's properties are set. */
  public String configuredName(String name) {
    return anyConfigured ? declared.getOrDefault(name, name) : name;
  }

  private String nameInRedis(Cache cache) {
    if (cache instanceof TransactionAwareCacheDecorator decorator) {
      return nameInRedis(decorator.getTargetCache());
    }
    return cache instanceof RedisCache
        ? cache.getName()
        : decorated.computeIfAbsent(cache, CacheNames::nameBehind);
  }

  /** A decorator that holds its manager reaches other caches too, and then its own name counts. */
  private static String nameBehind(Cache decorator) {
    var names = new CacheGraph(decorator).all(RedisCache.class).map(Cache::getName).toList();
    return names.size() == 1 ? names.get(0) : decorator.getName();
  }
}
