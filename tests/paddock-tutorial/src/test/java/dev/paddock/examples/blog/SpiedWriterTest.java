/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Checks what docs/guides/testing.md says about a spied cache writer. */
final class SpiedWriterTest {
  private final RedisServerProcess redis = RedisServerProcess.start();

  @EnableCaching
  static class SpiedCaches {
    @Bean
    RedisCacheWriter writer(RedisConnectionFactory factory) {
      return spy(RedisCacheWriter.nonLockingRedisCacheWriter(factory));
    }

    @Bean
    CacheManager cacheManager(RedisCacheWriter writer) {
      return RedisCacheManager.builder(writer).build();
    }
  }

  @AfterEach
  void stop() {
    redis.close();
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "false, 1"})
  void spy_seesWrites_onlyIfPaddockIsDisabled(boolean enabled, int calls) {
    Database database = mock();
    when(database.findPost(42)).thenReturn("Hello");

    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(DataRedisAutoConfiguration.class, PaddockAutoConfiguration.class))
        .withPropertyValues(
            "paddock.enabled=" + enabled,
            "spring.data.redis.url=" + redis.uri(),
            // A slow machine must not look like an outage or a crash.
            "paddock.command-timeout=1m",
            "paddock.connect-timeout=1m",
            "paddock.defaults.lease-time=1m")
        .withUserConfiguration(SpiedCaches.class)
        .withBean(Posts.class, database)
        .run(context -> {
          RedisCacheWriter writer = context.getBean(RedisCacheWriter.class);
          StringRedisTemplate template = context.getBean(StringRedisTemplate.class);

          context.getBean(Posts.class).find(42);
          await().atMost(Duration.ofMinutes(1)).until(() -> template.hasKey("posts::42"));
          verify(writer, times(calls)).put(eq("posts"), any(), any(), any());

          context.getBean(CacheManager.class).getCache("posts").evict(42L);
          await().atMost(Duration.ofMinutes(1)).until(() -> !template.hasKey("posts::42"));
          verify(writer, times(calls)).evict(eq("posts"), any());
        });
  }
}
