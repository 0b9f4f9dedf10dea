/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;

/** Tests Mockito's mock of Spring's manager, which has the real class but only null fields. */
final class MockedManagerTest {
  @EnableCaching
  static class Caching {}

  @Test
  void bareMock_starts_andItsCacheGetsSpringsCalls() {
    RedisCacheManager manager = mock();
    RedisCache cache = mock();
    Database database = mock();
    when(database.findPost(42)).thenReturn("Hello");

    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(PaddockAutoConfiguration.class))
        .withUserConfiguration(Caching.class)
        .withBean(RedisCacheManager.class, () -> manager)
        .withBean(Posts.class, database)
        .run(context -> {
          assertThat(context).hasNotFailed();
          when(manager.getCache("posts")).thenReturn(cache);

          assertThat(context.getBean(Posts.class).find(42)).isEqualTo("Hello");

          verify(cache).get(42L);
          verify(cache).put(42L, "Hello");
        });
  }
}
