/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterBinding;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterKey;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** Determines the TTL of an adopted cache, and whether the features that follow it can work. */
public final class CacheExpiry {
  private static final String CUSTOM_WRITER_OBSTACLE =
      "its values pass through a custom cache writer or connection factory";

  private CacheExpiry() {}

  /** Returns the TTL that a value would get now, or null if it is unknown or time-to-idle is on. */
  public static @Nullable Duration timeToLiveOf(
      WriterKey writerKey, Cache cache, Object key, @Nullable Object value) {
    RedisCache redis = redisCacheBehind(cache, writerKey.cache().name());
    if (redis == null || redis.getCacheConfiguration().isTimeToIdleEnabled()) {
      return null;
    }
    try {
      return writerKey
          .cache()
          .timeToLive(writerKey.key(), timeToLiveOf(redis.getCacheConfiguration(), key, value));
    } catch (RuntimeException e) {
      // Ignore the failure. The TTL function may expect a key or value that a cache decorator has
      // transformed, but it was called with the originals.
      return writerKey.cache().timeToLive(writerKey.key(), null);
    }
  }

  static @Nullable RedisCache redisCacheBehind(@Nullable Cache cache, String name) {
    return cache instanceof RedisCache plain
        ? plain
        : new CacheGraph(cache)
            .nodesOfType(RedisCache.class)
            .filter(each -> each.getName().equals(name))
            .findAny()
            .orElse(null);
  }

  private static @Nullable Duration timeToLiveOf(
      RedisCacheConfiguration configuration, Object key, @Nullable Object value) {
    return configuration.getTtlFunction().getTimeToLive(key, value);
  }

  public static @Nullable String whyNoEarlyRefresh(
      List<CacheGraph> managers, String name, AdoptedOptions options) {
    return commonObstacle(managers, graph -> whyNoEarlyRefresh(graph, name, options));
  }

  public static @Nullable String whyNoStaleValues(
      List<CacheGraph> managers, String name, AdoptedOptions options) {
    return commonObstacle(
        managers,
        graph ->
            graph.writerFields().stream()
                    .map(field -> AdoptedWriter.bindingOf(field.writer()))
                    .anyMatch(writer -> writer != null && writer.locksForReads())
                ? "every read must pass through its locking cache writer"
                : whyNoEarlyRefresh(graph, name, options));
  }

  public static @Nullable String whyNoNearCache(List<CacheGraph> managers, String name) {
    return commonObstacle(managers, graph -> whyNoNearCache(graph, name));
  }

  public static @Nullable String whyNoRepeatedEvictions(List<CacheGraph> managers) {
    return commonObstacle(
        managers, graph -> allowsDirectAccess(graph) ? null : CUSTOM_WRITER_OBSTACLE);
  }

  private static boolean allowsDirectAccess(CacheGraph graph) {
    return graph.writerFields().stream()
        .anyMatch(field -> AdoptedWriter.allowsDirectAccess(field.writer()));
  }

  /** Returns an obstacle only if all Redis managers have one, as the cache may belong to any. */
  private static @Nullable String commonObstacle(
      List<CacheGraph> managers, Function<CacheGraph, @Nullable String> findObstacle) {
    List<@Nullable String> obstacles = new ArrayList<>();
    for (CacheGraph graph : managers) {
      if (!graph.writerFields().isEmpty()) {
        obstacles.add(findObstacle.apply(graph));
      }
    }
    return obstacles.isEmpty() || obstacles.contains(null) ? null : obstacles.get(0);
  }

  private static @Nullable String whyNoNearCache(CacheGraph graph, String name) {
    WriterBinding writer =
        graph.writerFields().stream()
            .map(field -> AdoptedWriter.bindingOf(field.writer()))
            .filter(binding -> binding != null && binding.allowsDirectAccess())
            .findAny()
            .orElse(null);
    if (writer == null) {
      return CUSTOM_WRITER_OBSTACLE;
    }
    RedisCacheConfiguration configuration = configuration(graph, name);
    return configuration != null && configuration.isTimeToIdleEnabled()
        ? "the cache has time-to-idle, so every read must reach Redis"
        : writer.store().whyNoNearCache(name);
  }

  private static @Nullable String whyNoEarlyRefresh(
      CacheGraph graph, String name, AdoptedOptions options) {
    if (!allowsDirectAccess(graph)) {
      return CUSTOM_WRITER_OBSTACLE;
    }
    RedisCacheConfiguration configuration = configuration(graph, name);
    if (configuration == null) {
      return null;
    }
    if (configuration.isTimeToIdleEnabled()) {
      return "the cache has time-to-idle, so a value that is read does not expire";
    }
    return options.timeToLive() == null && Duration.ZERO.equals(fixedTtl(configuration))
        ? "the cache has no TTL; set " + CacheOptions.propertyName(name, "time-to-live")
        : null;
  }

  /** Leaves out mocked caches, which have no configuration. */
  private static Stream<RedisCache> configuredCaches(Stream<RedisCache> caches) {
    return caches.filter(each -> each.getCacheConfiguration() != null);
  }

  private static @Nullable RedisCacheConfiguration configuration(CacheGraph graph, String name) {
    return configuredCaches(graph.cachesNamed(RedisCache.class, name))
        .map(RedisCache::getCacheConfiguration)
        .findAny()
        .orElseGet(() -> defaultConfiguration(graph));
  }

  /** Returns the defaults of a standard manager. A subclass might not apply them. */
  private static @Nullable RedisCacheConfiguration defaultConfiguration(CacheGraph graph) {
    List<RedisCacheManager> managers = graph.nodesOfType(RedisCacheManager.class).toList();
    return managers.size() == 1 && managers.get(0).getClass() == RedisCacheManager.class
        ? SpringInternals.defaultConfiguration(managers.get(0))
        : null;
  }

  /**
   * The expiry that the application has configured for a cache.
   *
   * @param timeToLive zero if values never expire; null if a function decides, or managers disagree
   * @param supportsEarlyRefresh whether early refresh would work, given a TTL
   */
  public record ConfiguredExpiry(@Nullable Duration timeToLive, boolean supportsEarlyRefresh) {}

  /** Returns the configured expiry of each existing Redis cache, by its name in the report. */
  public static Map<String, ConfiguredExpiry> configuredExpiries(
      List<CacheGraph> managers, UnaryOperator<String> nameMapper) {
    Map<String, ConfiguredExpiry> all = new HashMap<>();
    managers.stream()
        .flatMap(manager -> configuredCaches(manager.nodesOfType(RedisCache.class)))
        .forEach(cache -> {
          RedisCacheConfiguration config = cache.getCacheConfiguration();
          all.merge(
              nameMapper.apply(cache.getName()),
              new ConfiguredExpiry(
                  fixedTtl(config),
                  !config.isTimeToIdleEnabled()
                      && AdoptedWriter.allowsDirectAccess(cache.getNativeCache())),
              (one, other) -> one.equals(other) ? one : new ConfiguredExpiry(null, false));
        });
    return all;
  }

  /** Returns the constant TTL, zero for none, or null if a custom function computes it per key. */
  private static @Nullable Duration fixedTtl(RedisCacheConfiguration configuration) {
    if (!configuration
        .getTtlFunction()
        .getClass()
        .getPackageName()
        .equals(RedisCacheWriter.class.getPackageName())) {
      return null;
    }
    Duration ttl = timeToLiveOf(configuration, "", null);
    return ttl == null || ttl.isNegative() ? Duration.ZERO : ttl;
  }
}
