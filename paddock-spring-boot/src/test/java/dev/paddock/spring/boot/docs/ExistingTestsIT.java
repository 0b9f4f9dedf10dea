/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Checks what docs/guides/testing.md says about loading Paddock and counting keys. */
@ExtendWith(OutputCaptureExtension.class)
final class ExistingTestsIT {
  private final RedisServerProcess redis = RedisServerProcess.start();

  @EnableCaching
  static class Prices {
    @Bean
    static CacheManager cacheManager(RedisConnectionFactory factory) {
      return RedisCacheManager.create(factory);
    }

    @Cacheable("prices")
    public int find(String item) {
      return 100;
    }
  }

  @ImportAutoConfiguration(PaddockAutoConfiguration.class)
  static class WithPaddock {}

  @AfterEach
  void stop() {
    redis.close();
  }

  @Test
  void listedConfiguration_isProtectedOnceItImportsPaddock(CapturedOutput output) {
    ApplicationContextRunner listed =
        new ApplicationContextRunner()
            .withBean(
                LettuceConnectionFactory.class,
                () -> new LettuceConnectionFactory("127.0.0.1", redis.port()))
            .withUserConfiguration(Prices.class);

    listed.run(context -> assertThat(context).hasNotFailed());
    assertThat(output).doesNotContain("Paddock protects");

    listed
        .withUserConfiguration(WithPaddock.class)
        .run(context -> assertThat(output).contains("Paddock protects 1 of 1"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "never"})
  void allKeys_includeAReceipt_unlessLoadsAreNeverConfirmed(String setting) {
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.ADOPTED,
            "spring.cache.redis.time-to-live=1h",
            "paddock.defaults.confirm-loads=" + setting)) {
      app.library.find("1", () -> "book");
      app.awaitIdle();

      StringRedisTemplate template = app.context.getBean(StringRedisTemplate.class);
      // Count all keys first, because listing a cache leaves a mark.
      assertThat(template.keys("*")).hasSize(setting.isEmpty() ? 2 : 1);
      assertThat(template.keys("books::*")).hasSize(1);
    }
  }
}
