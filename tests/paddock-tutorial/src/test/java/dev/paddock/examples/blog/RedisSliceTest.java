/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.test.autoconfigure.DataRedisTest;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Import;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** Checks what docs/guides/testing.md says about a {@code @DataRedisTest}. */
final class RedisSliceTest {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @DataRedisTest(
      properties = {
        "paddock.caches.titles.time-to-live=1h",
        // A slow machine must not look like an outage or a crash.
        "paddock.command-timeout=1m",
        "paddock.connect-timeout=1m",
        "paddock.defaults.lease-time=1m"
      })
  @ImportAutoConfiguration(CacheAutoConfiguration.class)
  @Import({Posts.class, ReportJob.class})
  abstract static class Slice {
    @Autowired Posts posts;
    @Autowired ReportJob job;
    @Autowired CacheManager caches;
    @Autowired StringRedisTemplate template;
    @MockitoBean Database database;
    @MockitoBean Reports reports;

    @DynamicPropertySource
    static void useRedis(DynamicPropertyRegistry properties) {
      properties.add("spring.data.redis.url", REDIS::uri);
    }

    @BeforeEach
    void deleteKeys() {
      template.delete(template.keys("*"));
    }

    void evictDuringALoad() {
      when(database.findPost(42))
          .then(call -> {
            // Use another thread, because a load may evict its own key and still store it.
            CompletableFuture.runAsync(() -> caches.getCache("posts").evictIfPresent(42L)).join();
            return "old";
          })
          .thenReturn("new");
      assertThat(posts.find(42)).isEqualTo("old");
    }

    Set<String> lockKeysDuringTheJob() {
      Set<String> keys = new HashSet<>();
      doAnswer(call -> keys.addAll(template.keys("*nightly-report*"))).when(reports).write();
      job.report();
      verify(reports).write();
      return keys;
    }
  }

  @Nested
  final class WithoutTheImport extends Slice {
    @Test
    void load_afterAnEviction_storesItsOldValue() {
      evictDuringALoad();

      // Spring Data Redis 4 puts in the background.
      await().atMost(Duration.ofMinutes(1)).until(() -> template.hasKey("posts::42"));
      assertThat(posts.find(42)).isEqualTo("old");
    }

    @Test
    void leasedMethod_takesNoLock() {
      assertThat(lockKeysDuringTheJob()).isEmpty();
    }

    @Test
    void cacheAside_storesWithTheConfiguredTimeToLive(@Autowired CacheAsideFactory factory) {
      factory.create("titles", template).get("title:42", () -> "Hello");

      assertThat(template.keys("*")).containsExactly("title:42");
      assertThat(template.getExpire("title:42")).isBetween(1L, Duration.ofHours(1).toSeconds());
    }
  }

  @Nested
  @ImportAutoConfiguration(PaddockAutoConfiguration.class)
  final class WithTheImport extends Slice {
    @Test
    void load_afterAnEviction_leavesTheKeyToTheNextLoad() {
      evictDuringALoad();

      assertThat(posts.find(42)).isEqualTo("new");
      await().atMost(Duration.ofMinutes(1)).until(() -> template.hasKey("posts::42"));
    }

    @Test
    void leasedMethod_takesItsLock() {
      assertThat(lockKeysDuringTheJob()).isNotEmpty();
    }
  }
}
