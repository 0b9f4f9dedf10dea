/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Calls a {@code @Cacheable} method on a RedisCacheManager, with or without Paddock. */
public final class AnnotatedReader implements StoringReader {
  static final String CACHE = "annotated";
  public static final String KEY_PREFIX = CACHE + "::";

  private final AnnotationConfigApplicationContext context;
  private final Service service;
  private final @Nullable MinimalWriter minimalWriter;

  static class Service {
    @Cacheable(cacheNames = CACHE, key = "#p0")
    public byte[] find(String key, Source source) {
      return source.load();
    }

    @Cacheable(cacheNames = CACHE, key = "#p0")
    public byte[] findViaSecondMethod(String key, Source source) {
      return source.load();
    }

    @Cacheable(cacheNames = CACHE, key = "#p0", unless = "#result == null")
    public byte @Nullable [] findAbsent(String key, Source source) {
      source.load();
      return null;
    }

    @CachePut(cacheNames = CACHE, key = "#p0")
    public byte[] put(String key, byte[] value) {
      return value;
    }

    @CacheEvict(cacheNames = CACHE, key = "#p0")
    public void evict(String key) {}

    @CacheEvict(cacheNames = CACHE, allEntries = true)
    public void clear() {}
  }

  @Configuration(proxyBeanMethods = false)
  @EnableCaching
  static class Application {
    @Bean
    RedisCacheManager cacheManager(
        RedisConnectionFactory connections,
        RedisCacheConfiguration defaults,
        Optional<MinimalWriter> writer) {
      return writer
          .map(RedisCacheManager::builder)
          .orElseGet(() -> RedisCacheManager.builder(connections))
          .cacheDefaults(defaults)
          .build();
    }
  }

  public AnnotatedReader(String uri, boolean withPaddock) {
    this(uri, withPaddock, Duration.ofMillis(LuaScript.TTL_MILLIS), Map.of());
  }

  /** Starts the application, with options named as under {@code paddock.caches.<name>}. */
  public AnnotatedReader(
      String uri, boolean withPaddock, Duration ttl, Map<String, String> options) {
    this(uri, ttl, options, withPaddock ? List.of(PaddockAutoConfiguration.class) : List.of());
  }

  static AnnotatedReader withOption(String uri, String name, String value) {
    return new AnnotatedReader(
        uri, true, Duration.ofMillis(LuaScript.TTL_MILLIS), Map.of(name, value));
  }

  static AnnotatedReader withMinimalWriter(String uri) {
    return new AnnotatedReader(
        uri, Duration.ofMillis(LuaScript.TTL_MILLIS), Map.of(), List.of(MinimalWriter.class));
  }

  private AnnotatedReader(
      String uri, Duration ttl, Map<String, String> options, List<Class<?>> beans) {
    context =
        start(
            uri,
            RedisCacheConfiguration.defaultCacheConfig().entryTtl(ttl),
            options,
            Service.class,
            beans);
    service = context.getBean(Service.class);
    minimalWriter = context.getBeanProvider(MinimalWriter.class).getIfAvailable();
  }

  static AnnotationConfigApplicationContext start(
      String uri,
      RedisCacheConfiguration defaults,
      Map<String, String> options,
      Class<?> service,
      List<Class<?>> beans) {
    var context = new AnnotationConfigApplicationContext();
    RedisURI address = RedisURI.create(uri);
    Map<String, Object> properties = new HashMap<>();
    options.forEach((name, value) -> properties.put("paddock.caches." + CACHE + "." + name, value));
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("options", properties));
    context.registerBean(
        LettuceConnectionFactory.class,
        () -> new LettuceConnectionFactory(address.getHost(), address.getPort()));
    context.registerBean(RedisCacheConfiguration.class, () -> defaults);
    context.register(Application.class, service);
    beans.forEach(context::register);
    context.refresh();
    return context;
  }

  @Override
  public byte[] read(String key, Source source) {
    return service.find(key, source);
  }

  /** Reads the same keys as {@link #read}, through a second method. */
  public byte[] readViaSecondMethod(String key, Source source) {
    return service.findViaSecondMethod(key, source);
  }

  /** Calls a method that queries the source and returns null, which is not cached. */
  public byte @Nullable [] readAbsent(String key, Source source) {
    byte[] absent = service.findAbsent(key, source);
    if (minimalWriter != null) {
      minimalWriter.release();
    }
    return absent;
  }

  public void put(String key, byte[] value) {
    service.put(key, value);
  }

  public void evict(String key) {
    service.evict(key);
  }

  public void clear() {
    service.clear();
  }

  @Override
  public void store(String key, byte[] value) {
    // Use putIfAbsent, because put may return before Redis has the value.
    cache().putIfAbsent(key, value);
  }

  private Cache cache() {
    return requireNonNull(context.getBean(CacheManager.class).getCache(CACHE));
  }

  /** Returns a cache-aside on the method's cache. The application must run with Paddock. */
  public CacheAside<String, byte[]> newCacheAside() {
    return context.getBean(CacheAsideFactory.class).create(cache());
  }

  /** Returns a template that reads the cache's values under their full Redis keys. */
  public RedisTemplate<String, byte[]> newTemplate() {
    RedisTemplate<String, byte[]> template = new RedisTemplate<>();
    template.setConnectionFactory(context.getBean(RedisConnectionFactory.class));
    template.setKeySerializer(RedisSerializer.string());
    template.afterPropertiesSet();
    return template;
  }

  @Override
  public void close() {
    context.close();
  }
}
