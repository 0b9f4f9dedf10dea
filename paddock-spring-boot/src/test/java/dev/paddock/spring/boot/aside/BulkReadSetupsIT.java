/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import static dev.paddock.spring.boot.aside.Pages.keys;
import static dev.paddock.spring.boot.aside.Pages.rows;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.TooManyLoadsException;
import dev.paddock.spring.boot.aside.Pages.Kind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.internal.cache.aside.PlainAsideAutoConfiguration;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.cache.RedisCacheManager;

/** Tests {@code CacheAside.getAll} with other servers, permissions and settings. */
@Tag("full")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BulkReadSetupsIT {
  private static final List<String> PAGE = keys(0, 30);
  private static final String CLIENT = "spring.data.redis.client-type=";

  /** Reads half of the page, and then all of it twice. */
  private static void assertLoadsMissingKeysOnce(CacheAside<String, String> aside, Instance app) {
    Pages loader = new Pages();
    for (List<String> page : List.of(keys(0, 15), PAGE, PAGE.reversed())) {
      assertThat(aside.getAll(page, loader)).containsExactlyEntriesOf(rows(page));
      app.awaitIdle();
    }
    assertThat(loader.calls).containsExactly(keys(0, 15), keys(15, 30));
  }

  private static void assertThrowsForAHash(CacheAside<String, String> aside) {
    assertThatThrownBy(() -> aside.getAll(List.of("k0", "hash", "absent"), new Pages()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("WRONGTYPE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void getAll_onACluster_readsKeysOfAllShards(String client) {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Instance app =
            new Instance(
                cluster.masters().getFirst().port(),
                Instance.ADOPTED,
                CLIENT + client,
                "spring.data.redis.cluster.nodes=127.0.0.1:"
                    + cluster.masters().getFirst().port())) {
      for (Kind kind : List.of(Kind.CACHE, Kind.TEMPLATE)) {
        assertLoadsMissingKeysOnce(kind.on(app), app);
        String hash = kind.redisKey("hash");
        cluster.masterOf(hash.getBytes(UTF_8)).console().command("HSET", hash, "field", "value");
        assertThrowsForAHash(kind.on(app));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void getAll_underAnAclWithoutMget_readsKeyByKey(String client) {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app = new Instance(server.port(), Instance.ADOPTED, CLIENT + client)) {
      server.console().command("ACL", "SETUSER", "default", "-mget");
      for (Kind kind : List.of(Kind.CACHE, Kind.TEMPLATE)) {
        assertLoadsMissingKeysOnce(kind.on(app), app);
        server.console().command("HSET", kind.redisKey("hash"), "field", "value");
        assertThrowsForAHash(kind.on(app));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        Instance.WITHOUT_PADDOCK,
        "paddock.defaults.protection=off",
        "paddock.defaults.protection=observe"
      })
  void getAll_withoutProtection_stillLoadsThePageTogether(String property) {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(),
                context -> {
                  if (property.equals(Instance.WITHOUT_PADDOCK)) {
                    context.register(PlainAsideAutoConfiguration.class);
                  }
                },
                Instance.ADOPTED,
                property)) {
      for (Kind kind : List.of(Kind.CACHE, Kind.TEMPLATE)) {
        Pages loader = new Pages();
        assertThat(kind.on(app).getAll(PAGE, loader)).isEqualTo(rows(PAGE));
        Instance.eventually(() ->
            PAGE.stream()
                .allMatch(key -> server.console().command("GET", kind.redisKey(key)) != null));

        assertThat(kind.on(app).getAll(PAGE, loader)).isEqualTo(rows(PAGE));
        assertThat(loader.calls).containsExactly(PAGE);
      }
      assertThat(app.library.find("k0", () -> "loaded")).isEqualTo("row k0");
      assertThat((List<?>) server.console().command("KEYS", "pdk:*")).isEmpty();
    }
  }

  @Test
  void getAll_withACustomWriter_readsAndStoresThroughIt() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(),
                Instance.manager(
                    factory -> RedisCacheManager.builder(new TemplateWriter(factory)).build()))) {
      assertLoadsMissingKeysOnce(Kind.CACHE.on(app), app);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void getAll_whileRedisHangs_sendsOneReadAndSharesTheLoadInItsProcess(String client) {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(), Instance.ADOPTED, CLIENT + client, "spring.data.redis.timeout=1s")) {
      Kind.CACHE.on(app).get("connect", () -> "row");
      app.awaitIdle();
      server.pause();
      try {
        for (Kind kind : Kind.values()) {
          // One timeout for each key would outlast the test's limit.
          List<String> page = keys(0, 600);
          Pages loader = new Pages();
          assertThat(kind.on(app).getAll(page, loader)).isEqualTo(rows(page));
          assertThat(loader.calls).hasSize(2);
        }
        for (Kind kind : List.of(Kind.CACHE, Kind.DECORATED_CACHE, Kind.TEMPLATE)) {
          app.allowHedges();
          HeldQuery query = new HeldQuery(() -> "");
          Pages held = new Pages(query::get);
          var first = later(() -> kind.on(app).getAll(PAGE, held));
          query.awaitRuns(1);
          var second = later(() -> kind.on(app).getAll(PAGE.reversed(), held));
          var third = later(() -> kind.on(app).getAll(PAGE, held));
          Instance.awaitWaiters(2 * PAGE.size(), app);
          query.release();
          assertThat(List.of(first.join(), second.join(), third.join())).containsOnly(rows(PAGE));
          // Without Redis, the calls that arrive during a load share the next one.
          assertThat(held.loadedKeys()).hasSize(2 * PAGE.size());
        }
      } finally {
        server.resume();
      }
      assertThat((List<?>) server.console().command("KEYS", "*k[0-9]*")).isEmpty();
    }
  }

  @Test
  void getAll_underALoadLimit_takesOnePermitForThePageAndItsNestedLoads() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(),
                Instance.ADOPTED,
                "paddock.load-limits.database.permits=1",
                "paddock.defaults.load-limit=database")) {
      CacheAside<String, String> aside = Kind.CACHE.on(app);
      HeldQuery query = new HeldQuery(() -> app.library.find("nested", () -> "row"));
      Pages held = new Pages(query::get);
      var first = later(() -> aside.getAll(keys(0, 15), held));
      query.awaitRuns(1);
      var second = later(() -> aside.getAll(keys(15, 30), held));
      Instance.awaitWaiters(15, app);
      assertThat(query.runs()).isEqualTo(1);

      query.release();

      assertThat(first.join()).hasSize(15);
      assertThat(second.join()).hasSize(15);
      assertThat(held.calls).containsExactly(keys(0, 15), keys(15, 30));
    }
  }

  @Test
  void getAll_withoutAPermitInTime_failsAndLeavesItsKeysToOthers() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(),
                Instance.ADOPTED,
                "paddock.load-limits.database.permits=1",
                "paddock.defaults.load-limit=database",
                "paddock.defaults.max-wait=2s")) {
      CacheAside<String, String> aside = Kind.CACHE.on(app);
      HeldQuery query = new HeldQuery(() -> "row");
      var holder = later(() -> app.library.find("other", query));
      query.awaitRuns(1);

      assertThatThrownBy(() -> aside.getAll(PAGE, new Pages()))
          .isInstanceOf(TooManyLoadsException.class);
      query.release();
      holder.join();

      app.awaitIdle();
      assertLoadsMissingKeysOnce(aside, app);
    }
  }

  @Test
  void create_onPaddocksOwnManager_pointsToItsNativeCache() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app = new Instance(server.port())) {
      assertThatThrownBy(() -> Kind.CACHE.on(app))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("native cache");
    }
  }
}
