/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.CacheEvent;
import dev.paddock.PaddockListener;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs one application with the properties of docs/operations/rollout.md#production-checklist. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class ProductionChecklistIT {
  private final AtomicBoolean refreshed = new AtomicBoolean();

  @EnableCaching
  static class Caching {}

  static class Posts {
    @Cacheable(cacheNames = "posts", key = "#p0", unless = "#result == 'fallback'")
    public String find(String id, Supplier<String> query) {
      return query.get();
    }

    @CacheEvict("posts")
    public void evict(String id) {}
  }

  @Test
  void recommendedSettings_refreshHotKeysEarly_andTimeOutOnHungLoadsAndHungRedis()
      throws IOException {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Contexts.withDatabase(Contexts.runner(redis.port()))
          .withUserConfiguration(Caching.class, Posts.class)
          .withBean(PaddockListener.class, () -> this::onEvent)
          .withPropertyValues(Instance.ADOPTED, "spring.cache.redis.time-to-live=1s")
          .withPropertyValues(propertiesUnder("operations/rollout.md", "## Production checklist"))
          .withPropertyValues(propertiesUnder("guides/waiting.md", "## Limit the wait"))
          .run(context -> {
            assertThat(context.getBean(JdbcTemplate.class).getQueryTimeout()).isEqualTo(3);
            assertThat(context.getBean(HikariDataSource.class).getConnectionTimeout())
                .isEqualTo(3000);
            Posts posts = context.getBean(Posts.class);
            var settings = context.getBean(PaddockProperties.class).getCaches().get("posts");
            assertThat(settings.getMaxWait()).hasSeconds(1);
            assertPopularKeyIsRefreshed(posts);
            assertEvictionStopsALoad(posts);
            assertWaitersReachTheFallback(posts);
            assertHungRedisTimesOut(posts, redis);
          });
    }
  }

  private void onEvent(CacheEvent event) {
    if (event instanceof CacheEvent.Refreshed) {
      refreshed.set(true);
    }
  }

  private void assertPopularKeyIsRefreshed(Posts posts) {
    eventually(() -> posts.find("popular", () -> "post").equals("post") && refreshed.get());
  }

  private static void assertEvictionStopsALoad(Posts posts) {
    HeldQuery query = new HeldQuery(() -> "old");
    var load = later(() -> posts.find("changed", query));
    query.awaitRuns(1);
    posts.evict("changed");
    query.release();

    assertThat(load.join()).isEqualTo("old");
    assertThat(posts.find("changed", () -> "new")).isEqualTo("new");
  }

  /** The method has a bulkhead of one call, and a fallback for the others. */
  private static void assertWaitersReachTheFallback(Posts posts) {
    HeldQuery hung = new HeldQuery(() -> "post");
    Semaphore bulkhead = new Semaphore(1);
    Supplier<String> query = () -> bulkhead.tryAcquire() ? hung.get() : "fallback";
    var load = later(() -> posts.find("hung", query));
    hung.awaitRuns(1);
    try {
      var waiters =
          Stream.generate(() -> later(() -> posts.find("hung", query))).limit(20).toList();
      assertThat(waiters).extracting(CompletableFuture::join).containsOnly("fallback");
    } finally {
      hung.release();
    }
    assertThat(load.join()).isEqualTo("post");
    assertThat(posts.find("hung", () -> "uncached")).isEqualTo("post");
  }

  private static void assertHungRedisTimesOut(Posts posts, RedisServerProcess redis) {
    redis.pause();
    try {
      assertThatThrownBy(() -> posts.find("popular", () -> "post"))
          .isInstanceOf(QueryTimeoutException.class)
          .rootCause()
          .hasMessageContaining("1 second");
    } finally {
      redis.resume();
    }
  }

  /**
   * Returns the first block of properties after a heading of a manual page. The page's relative
   * path depends on which module runs this test.
   */
  private static String[] propertiesUnder(String name, String heading) throws IOException {
    Path page =
        Stream.of("..", "../..")
            .map(root -> Path.of(root, "docs", name))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow();
    return Files.readAllLines(page).stream()
        .dropWhile(line -> !line.equals(heading))
        .dropWhile(line -> !line.equals("```properties"))
        .skip(1)
        .takeWhile(line -> !line.equals("```"))
        .toArray(String[]::new);
  }
}
