/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.cache.CacheKeyPrefix;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.cache.RedisCacheWriter.TtlFunction;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The prefix, TTL and null handling that Spring Boot's RedisCacheManager would give one cache. */
record RedisCacheSettings(String cacheName, RedisCacheConfiguration configuration) {
  private static final List<String> CUSTOMIZER_CLASS_NAMES =
      List.of(
          "org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer",
          "org.springframework.boot.autoconfigure.cache.RedisCacheManagerBuilderCustomizer");
  private static final String PROPERTY_PREFIX = "spring.cache.redis.";
  private static final List<String> PROPERTY_NAMES =
      List.of(
          "time-to-live", "key-prefix", "use-key-prefix", "cache-null-values", "enable-statistics");
  private static final Duration MIN_TTL = Duration.ofMillis(1);
  private static final Duration MAX_TTL = Duration.ofDays(3650);

  /**
   * Reads the settings of all caches. A configuration bean replaces Spring Boot's properties.
   *
   * @param storesJson whether values will be stored as plain JSON. If so, a serializer for values
   *     fails the startup, because it may encrypt them or leave out secrets
   */
  static Function<String, RedisCacheSettings> settingsByCacheName(
      ApplicationContext context, boolean storesJson) {
    RedisCacheManagerBuilder builder =
        RedisCacheManager.builder()
            .cacheDefaults(
                context
                    .getBeanProvider(RedisCacheConfiguration.class)
                    .getIfUnique(() -> fromProperties(Binder.get(context.getEnvironment()))));
    for (String name : CUSTOMIZER_CLASS_NAMES) {
      if (ClassUtils.isPresent(name, context.getClassLoader())) {
        Class<?> type = ClassUtils.resolveClassName(name, context.getClassLoader());
        Method customize = ClassUtils.getMethod(type, "customize", RedisCacheManagerBuilder.class);
        context
            .getBeanProvider(type)
            .orderedStream()
            .forEach(each -> ReflectionUtils.invokeMethod(customize, each, builder));
      }
    }
    if (storesJson) {
      rejectOwnSerializer("The default RedisCacheConfiguration", builder.cacheDefaults());
      for (String cache : builder.getConfiguredCaches()) {
        rejectOwnSerializer(
            "The RedisCacheConfiguration of cache \"" + cache + "\"",
            builder.getCacheConfigurationFor(cache).orElseThrow());
      }
    }
    return cache ->
        new RedisCacheSettings(
            cache, builder.getCacheConfigurationFor(cache).orElseGet(builder::cacheDefaults));
  }

  private static void rejectOwnSerializer(String subject, RedisCacheConfiguration configuration) {
    if (!writesJavaSerialization(configuration)) {
      throw new IllegalStateException(
          subject
              + " has a serializer for values, but Paddock's own cache manager would ignore it and"
              + " store plain JSON. To keep the serializer and Spring's manager, which Paddock then"
              + " protects, use @EnableCaching and set spring.cache.type=redis. To use Paddock's"
              + " manager, remove serializeValuesWith");
    }
  }

  /** Judges by a sample's bytes, because a configuration does not expose its serializer. */
  private static boolean writesJavaSerialization(RedisCacheConfiguration configuration) {
    ByteBuffer standard =
        RedisCacheConfiguration.defaultCacheConfig().getValueSerializationPair().write("");
    try {
      return standard.equals(configuration.getValueSerializationPair().write(""));
    } catch (RuntimeException acceptsNoText) {
      return false;
    }
  }

  /** Names the properties and beans with which the application configures Spring Boot's manager. */
  static List<String> configurationSources(ListableBeanFactory beans, Environment environment) {
    List<String> sources = new ArrayList<>();
    Binder binder = Binder.get(environment);
    for (String name : PROPERTY_NAMES) {
      binder
          .bind(PROPERTY_PREFIX + name, String.class)
          .ifBound(value -> sources.add(PROPERTY_PREFIX + name));
    }
    ClassLoader loader = RedisCacheSettings.class.getClassLoader();
    Stream.concat(
            Stream.of(RedisCacheConfiguration.class.getName()), CUSTOMIZER_CLASS_NAMES.stream())
        .filter(name -> ClassUtils.isPresent(name, loader))
        .map(name -> ClassUtils.resolveClassName(name, loader))
        .filter(type ->
            Stream.of(beans.getBeanNamesForType(type, true, false))
                .anyMatch(bean -> !bean.equals("paddockAdoptableWriter")))
        .forEach(type -> sources.add("a " + type.getSimpleName() + " bean"));
    return sources;
  }

  private static RedisCacheConfiguration fromProperties(Binder binder) {
    RedisCacheConfiguration result =
        RedisCacheConfiguration.defaultCacheConfig()
            .entryTtl(propertyOrDefault(binder, "time-to-live", Duration.class, Duration.ZERO))
            .prefixCacheNameWith(propertyOrDefault(binder, "key-prefix", String.class, ""));
    if (!propertyOrDefault(binder, "use-key-prefix", Boolean.class, true)) {
      result = result.disableKeyPrefix();
    }
    return propertyOrDefault(binder, "cache-null-values", Boolean.class, true)
        ? result
        : result.disableCachingNullValues();
  }

  private static <T> T propertyOrDefault(Binder binder, String name, Class<T> type, T otherwise) {
    return binder.bind(PROPERTY_PREFIX + name, type).orElseGet(() -> otherwise);
  }

  /** Returns whether the application computes the prefix, which may then differ between calls. */
  boolean computesPrefix() {
    return configuration.usePrefix()
        && !configuration
            .getKeyPrefix()
            .getClass()
            .getName()
            .startsWith(CacheKeyPrefix.class.getName());
  }

  /** Returns the constant text before the cache name. */
  String fixedPrefix() {
    if (!configuration.usePrefix() || computesPrefix()) {
      return "";
    }
    String prefix = configuration.getKeyPrefixFor("");
    return prefix.substring(0, prefix.length() - "::".length());
  }

  /** Returns the calling thread's prefix, or null if it is constant or just the cache name. */
  @Nullable String computedPrefix() {
    if (!computesPrefix()) {
      return null;
    }
    String prefix = configuration.getKeyPrefixFor(cacheName);
    return prefix.equals(cacheName + ":") || prefix.equals(cacheName + "::") ? null : prefix;
  }

  /** Returns whether the TTL comes from the application's own function, so may differ by entry. */
  boolean computesTimeToLive() {
    return configuration.getTtlFunction().getClass() != TtlFunction.persistent().getClass();
  }

  /** Returns the TTL of an entry, or null if Spring would set none. */
  @Nullable Duration timeToLive(Object key, @Nullable Object value) {
    Duration ttl = configuration.getTtlFunction().getTimeToLive(key, value);
    if (ttl == null || ttl.isZero() || ttl.isNegative()) {
      return null;
    }
    return ttl.compareTo(MAX_TTL) > 0 ? MAX_TTL : Collections.max(List.of(ttl, MIN_TTL));
  }
}
