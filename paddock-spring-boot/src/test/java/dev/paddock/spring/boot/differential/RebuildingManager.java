/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The manager of an application that builds a new factory whenever its settings are reloaded. */
final class RebuildingManager implements CacheManager {
  private final LettuceConnectionFactory model;
  private final Function<RedisConnectionFactory, CacheManager> managers;
  private volatile LettuceConnectionFactory factory;
  private volatile CacheManager current;

  RebuildingManager(
      LettuceConnectionFactory model, Function<RedisConnectionFactory, CacheManager> managers) {
    this.model = model;
    this.managers = managers;
    this.factory = newFactory(model);
    this.current = managers.apply(factory);
  }

  private static LettuceConnectionFactory newFactory(LettuceConnectionFactory model) {
    var factory =
        new LettuceConnectionFactory(
            model.getStandaloneConfiguration(), model.getClientConfiguration());
    factory.afterPropertiesSet();
    return factory;
  }

  void rebuild() {
    factory.destroy();
    factory = newFactory(model);
    current = managers.apply(factory);
  }

  LettuceConnectionFactory factory() {
    return factory;
  }

  @Override
  public @Nullable Cache getCache(String name) {
    return current.getCache(name);
  }

  @Override
  public Collection<String> getCacheNames() {
    return List.of();
  }
}
