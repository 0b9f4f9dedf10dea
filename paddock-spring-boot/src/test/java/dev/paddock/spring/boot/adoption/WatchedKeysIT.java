/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests which of the keys in a template's commands count as a cache's. */
@Tag("ci")
@Timeout(120)
final class WatchedKeysIT {
  private static final String NO_PREFIX = "spring.cache.redis.use-key-prefix=false";

  /** A hedged load would repair the key, even if Paddock had missed the command. */
  private static final String NO_HEDGES = "paddock.defaults.adaptive-waiting=false";

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private List<?> keys(String pattern) {
    return (List<?>) redis.console().command("KEYS", pattern);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commandsOnOtherKeys_leaveNoMarks(boolean prefixed) {
    try (Instance app =
        new Instance(redis.port(), ADOPTED, "spring.cache.redis.use-key-prefix=" + prefixed)) {
      app.library.find("1", () -> "Tides");
      app.awaitIdle();
      redis.console().command("FLUSHALL");
      StringRedisTemplate template = Templates.plain(app);

      List.of("rate:1", "lock:books:7", "books:7").forEach(template::delete);
      template.hasKey("session:abc");
      template.keys("session:*");
      app.awaitIdle();

      assertThat(keys("*")).isEmpty();
    }
  }

  @Test
  void delete_ofAKeyWithoutPrefixThatIsLoadingHere_stopsTheLoad() {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      assertStopsLoad(app, "1", () -> Templates.plain(app).delete("1"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"listing", "large delete"})
  void otherCommand_onAKeyWithoutPrefixThatIsLoadingHere_leavesAClearMark(String command) {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      HeldQuery query = new HeldQuery(() -> "old");
      var load = later(() -> app.library.find("book:150", query));
      query.awaitRuns(1);
      try {
        if (command.equals("listing")) {
          Templates.plain(app).keys("book:*");
        } else {
          Templates.plain(app).delete(IntStream.range(0, 200).mapToObj(i -> "book:" + i).toList());
        }
        eventually(() -> keys("*books::pdk:cleared").size() == 1);
      } finally {
        query.release();
      }
      load.join();
    }
  }

  @Test
  void delete_ofAKeyWithoutPrefixThatIsNotLoading_keepsItsThreadFromSharingALoad() {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      app.library.find("10", () -> "Tides");
      Templates.plain(app).delete("11");
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> app.library.find("11", old));
      old.awaitRuns(1);
      try {
        assertThat(ThreadEvictions.cover("11".getBytes(UTF_8))).isTrue();
        assertThat(app.library.find("11", () -> "uncommitted")).isEqualTo("uncommitted");
      } finally {
        old.release();
      }
      load.join();
    }
  }

  @Test
  void delete_ofAKeyWithoutPrefixThatStartsLoadingBeforeTheCommit_stopsTheLoad() {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      app.library.find("20", () -> "Tides");
      HeldQuery old = new HeldQuery(() -> "old");
      var database = new DriverManagerDataSource("jdbc:h2:mem:");
      var load =
          new TransactionTemplate(new DataSourceTransactionManager(database))
              .execute(_ -> {
                Templates.plain(app).delete("21");
                var started = later(() -> app.library.find("21", old));
                old.awaitRuns(1);
                return started;
              });
      app.awaitWrites();
      old.release();
      requireNonNull(load).join();
      app.awaitIdle();

      assertThat(keys("21")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"books::%s:", "%s:books:"})
  void delete_forATenantThatTheInstanceHasNotServed_stopsTheLoad(String prefix) {
    AtomicInteger calls = new AtomicInteger();
    try (Instance loading = startForTenant(prefix.formatted("a"), calls);
        Instance deleting = startForTenant(prefix.formatted("b"), calls)) {
      assertThat(calls).as("calls of the prefix function at startup").hasValue(0);
      deleting.library.find("1", () -> "Tides");

      assertStopsLoad(
          loading,
          "1",
          () -> {
            Templates.plain(deleting).delete(prefix.formatted("a") + 1);
            deleting.awaitIdle();
          });
    }
  }

  private Instance startForTenant(String prefix, AtomicInteger calls) {
    var settings =
        RedisCacheConfiguration.defaultCacheConfig()
            .computePrefixWith(_ -> {
              calls.incrementAndGet();
              return prefix;
            });
    return new Instance(
        redis.port(),
        Instance.manager(
            factory -> RedisCacheManager.builder(factory).cacheDefaults(settings).build()),
        NO_HEDGES);
  }

  private static void assertStopsLoad(Instance app, String id, Runnable delete) {
    HeldQuery old = new HeldQuery(() -> "old");
    var load = later(() -> app.library.find(id, old));
    old.awaitRuns(1);
    try {
      delete.run();
      app.awaitWrites();
    } finally {
      old.release();
    }
    assertThat(load.join()).isEqualTo("old");
    app.awaitIdle();
    assertThat(app.library.find(id, () -> "new")).isEqualTo("new");
  }
}
