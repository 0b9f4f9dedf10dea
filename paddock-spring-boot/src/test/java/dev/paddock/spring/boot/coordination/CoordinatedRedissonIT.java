/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.spring.cache.RedissonSpringCacheManager;
import org.redisson.spring.data.connection.RedissonConnectionFactory;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Redisson's cache manager, coordinated through Redisson's connection factory. */
@Tag("ci")
final class CoordinatedRedissonIT extends CoordinatedCacheTck {
  @Override
  Consumer<AnnotationConfigApplicationContext> beans(int port) {
    Config config = new Config().setNettyThreads(2);
    config
        .useSingleServer()
        .setAddress("redis://127.0.0.1:" + port)
        .setConnectionMinimumIdleSize(1)
        .setTimeout(60_000);
    return context -> {
      context.registerBean(
          RedissonClient.class,
          () -> Redisson.create(config),
          definition -> definition.setDestroyMethodName("shutdown"));
      context.registerBean(
          RedisConnectionFactory.class,
          () -> new RedissonConnectionFactory(context.getBean(RedissonClient.class)));
      context.registerBean(
          "cacheManager",
          CacheManager.class,
          () -> new RedissonSpringCacheManager(context.getBean(RedissonClient.class)));
    };
  }
}
