/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.spring.boot.CacheAsideFactory;
import java.util.List;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** The ways in which an application accesses its cache. All store the same keys and bytes. */
enum Front {
  ADOPTED,
  CUSTOM_WRITER,
  COORDINATED,
  ASIDE,
  ROUTED_ASIDE;

  static class CustomWriterBeans {
    @Bean
    RedisCacheManager cacheManager(RedisConnectionFactory factory) {
      return RedisCacheManager.builder(new TemplateCacheWriter(factory)).build();
    }
  }

  static class CoordinatedBeans {
    @Bean
    CacheManager cacheManager(RedisConnectionFactory factory) {
      SimpleCacheManager manager = new SimpleCacheManager();
      manager.setCaches(
          List.of(new TemplateCache("products", open(new RedisTemplate<>(), factory))));
      return manager;
    }
  }

  static class AsideBeans {
    @Bean
    AsideProducts asideProducts(CacheAsideFactory asides, RedisConnectionFactory factory) {
      return new AsideProducts(asides.create("products", open(new RedisTemplate<>(), factory)));
    }
  }

  static class RoutedAsideBeans {
    @Bean
    AsideProducts asideProducts(CacheAsideFactory asides, RedisConnectionFactory factory) {
      return new AsideProducts(asides.create("products", open(new RoutingTemplate(), factory)));
    }
  }

  /** Overrides the method in which an application would select its tenant's database. */
  private static final class RoutingTemplate extends RedisTemplate<String, String> {
    @Override
    protected RedisConnection preProcessConnection(RedisConnection connection, boolean existing) {
      return connection;
    }
  }

  private static <V> RedisTemplate<String, V> open(
      RedisTemplate<String, V> template, RedisConnectionFactory factory) {
    template.setConnectionFactory(factory);
    template.setKeySerializer(RedisSerializer.string());
    template.afterPropertiesSet();
    return template;
  }

  /**
   * Whether Paddock reads and writes the values itself. For the other fronts it stores a signal,
   * which tells waiters that the load has finished.
   */
  boolean isDirect() {
    return this == ADOPTED || this == ASIDE;
  }

  boolean isAside() {
    return this == ASIDE || this == ROUTED_ASIDE;
  }

  /** The methods of {@link Products} that Paddock protects. */
  List<String> methods() {
    return switch (this) {
      case ADOPTED -> List.of("blocking", "sync", "future", "syncFuture");
      case CUSTOM_WRITER, COORDINATED -> List.of("blocking", "sync");
      case ASIDE, ROUTED_ASIDE -> List.of("blocking");
    };
  }

  SpringApplicationBuilder on(String redisUri) {
    SpringApplicationBuilder builder =
        AdoptedApplication.withPatientWaiters(AdoptedApplication.on(redisUri));
    return switch (this) {
      case ADOPTED -> builder;
      case CUSTOM_WRITER -> builder.sources(CustomWriterBeans.class);
      case COORDINATED ->
          builder
              .sources(CoordinatedBeans.class)
              .properties("paddock.caches.products.coordinate=true");
      case ASIDE -> builder.sources(AsideBeans.class);
      case ROUTED_ASIDE -> builder.sources(RoutedAsideBeans.class);
    };
  }

  AdoptedApplication start(String redisUri) {
    return new AdoptedApplication(on(redisUri));
  }
}
