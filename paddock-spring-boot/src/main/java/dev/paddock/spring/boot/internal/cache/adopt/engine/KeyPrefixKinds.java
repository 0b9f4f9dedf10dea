/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.CacheKeyPrefix;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;

/**
 * Knows which kind of key prefix the application has configured for each cache. It never calls a
 * prefix function, which may need a request or use a cache itself. Thread-safe.
 */
public final class KeyPrefixKinds {
  private static final int MAX_NAMES = 1_000;

  /** Each kind allows more keys than the one before it. */
  public enum Kind {
    NONE,
    /** Spring's {@code <name>::}, perhaps after some fixed text. */
    SPRING,
    /** The application's code makes the keys, so their prefix may vary between calls. */
    CUSTOM;

    /** Returns whether a range may have this kind of prefix. */
    public boolean allows(KeyRange range, String cacheName) {
      return switch (this) {
        // Another manager may have a cache of this name, with Spring's prefix.
        case NONE -> new String(range.bytes(), StandardCharsets.UTF_8).contains(cacheName + "::");
        case SPRING -> range.isPattern() || range.text().contains("::");
        case CUSTOM -> true;
      };
    }
  }

  private final Map<String, Kind> kindsByName = new ConcurrentHashMap<>();
  private volatile @Nullable Kind defaultKind;

  /** Reads the configuration of an object that holds a cache writer. A subclass may ignore it. */
  public synchronized void add(Object owner) {
    Kind kind = Kind.CUSTOM;
    if (owner instanceof RedisCacheManager manager && owner.getClass() == RedisCacheManager.class) {
      kind = kindOf(SpringInternals.defaultConfiguration(manager));
    } else if (owner instanceof RedisCache cache && owner.getClass() == RedisCache.class) {
      kind = kindOf(cache.getCacheConfiguration());
      if (kindsByName.size() < MAX_NAMES || kindsByName.containsKey(cache.getName())) {
        kindsByName.merge(cache.getName(), kind, KeyPrefixKinds::wider);
        return;
      }
    }
    defaultKind = wider(defaultKind, kind);
  }

  /** Any manager may create a cache of this name later, so a custom default applies to all. */
  Kind of(String cacheName) {
    Kind fallback = defaultKind;
    return fallback == Kind.CUSTOM
        ? fallback
        : kindsByName.getOrDefault(cacheName, Objects.requireNonNullElse(fallback, Kind.CUSTOM));
  }

  private static Kind wider(@Nullable Kind known, Kind added) {
    return known != null && known.compareTo(added) > 0 ? known : added;
  }

  private static Kind kindOf(@Nullable RedisCacheConfiguration configuration) {
    if (configuration == null) {
      return Kind.CUSTOM;
    }
    if (!configuration.usePrefix()) {
      return Kind.NONE;
    }
    boolean isSprings =
        configuration.getKeyPrefix().getClass().getNestHost() == CacheKeyPrefix.class;
    return isSprings ? Kind.SPRING : Kind.CUSTOM;
  }
}
