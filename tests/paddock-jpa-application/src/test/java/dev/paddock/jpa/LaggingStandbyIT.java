/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.FileSystemUtils;

/** Tests {@code evict-again-after} with loads from a PostgreSQL standby that lags by a second. */
@Tag("full")
@Timeout(300)
final class LaggingStandbyIT {
  private static final Duration DELAY = Duration.ofSeconds(3);

  @EnableCaching
  static class Caching {
    @Bean
    RedisCacheManager cacheManager(LettuceConnectionFactory factory) {
      return RedisCacheManager.create(factory);
    }
  }

  static class Prices {
    private final JdbcTemplate primary;
    private final JdbcTemplate standby;

    Prices(EmbeddedPostgres primary, EmbeddedPostgres standby) {
      this.primary = new JdbcTemplate(primary.getPostgresDatabase());
      this.standby = new JdbcTemplate(standby.getPostgresDatabase());
    }

    public int onStandby() {
      return standby.queryForObject("select amount from price", Integer.class);
    }

    @Cacheable("once")
    public int evictedOnce() {
      return onStandby();
    }

    @Cacheable("twice")
    public int evictedTwice() {
      return onStandby();
    }

    @CacheEvict({"once", "twice"})
    public int raise() {
      return primary.queryForObject(
          "update price set amount = amount + 1 returning amount", Integer.class);
    }
  }

  @Test
  void oldRow_loadedFromTheStandby_staysCachedOnlyWithoutTheProperty(
      @TempDir Path primaryData, @TempDir Path standbyData) throws IOException {
    try (EmbeddedPostgres first = start(primaryData)) {
      new JdbcTemplate(first.getPostgresDatabase())
          .execute("create table price as select 0 as amount");
    }
    // Copy the stopped server's files, because the embedded server has no pg_basebackup.
    FileSystemUtils.copyRecursively(primaryData, standbyData);

    try (EmbeddedPostgres primary = start(primaryData);
        EmbeddedPostgres standby = startStandby(standbyData, primary);
        RedisServerProcess redis = RedisServerProcess.start();
        var context = new AnnotationConfigApplicationContext()) {
      Map<String, Object> properties =
          Map.of("paddock.caches.twice.evict-again-after", DELAY, "paddock.command-timeout", "1m");
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      context.registerBean(
          LettuceConnectionFactory.class,
          () -> new LettuceConnectionFactory("127.0.0.1", redis.port()));
      context.registerBean(Prices.class, () -> new Prices(primary, standby));
      context.register(Caching.class, PaddockAutoConfiguration.class);
      context.refresh();
      Prices prices = context.getBean(Prices.class);

      eventually(() -> updateAndLoadOldRow(prices));

      eventually(() -> prices.evictedTwice() == prices.onStandby());
      assertThat(prices.evictedOnce()).isEqualTo(prices.onStandby() - 1);
    }
  }

  /** Returns false if a slow machine made the loads miss the lag, or the lag exceed the delay. */
  private static boolean updateAndLoadOldRow(Prices prices) {
    long start = System.nanoTime();
    int price = prices.raise();
    boolean old = prices.evictedOnce() < price && prices.evictedTwice() < price;
    eventually(() -> prices.onStandby() == price);
    return old && System.nanoTime() - start < DELAY.toNanos();
  }

  private static void eventually(Callable<Boolean> condition) {
    await().pollInSameThread().atMost(Duration.ofSeconds(30)).until(condition);
  }

  private static EmbeddedPostgres startStandby(Path data, EmbeddedPostgres primary)
      throws IOException {
    Files.createFile(data.resolve("standby.signal"));
    Files.writeString(
        data.resolve("postgresql.auto.conf"),
        "recovery_min_apply_delay = '1s'\n"
            + "primary_conninfo = 'host=127.0.0.1 user=postgres port="
            + primary.getPort()
            + "'\n");
    return start(data);
  }

  private static EmbeddedPostgres start(Path data) throws IOException {
    return EmbeddedPostgres.builder()
        .setDataDirectory(data)
        .setCleanDataDirectory(false)
        .setPGStartupWait(Duration.ofMinutes(1))
        .start();
  }
}
