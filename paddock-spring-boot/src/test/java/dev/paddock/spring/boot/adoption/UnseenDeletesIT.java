/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.awaitWaiters;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.core.StringRedisTemplate;
import redis.clients.jedis.Jedis;

/** Tests reads after a delete through a {@code RedisTemplate}, which revokes no load. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class UnseenDeletesIT {
  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> fleet = new ArrayList<>();

  private interface Read {
    String apply(Instance app, Query query);
  }

  @AfterEach
  void stop() {
    fleet.forEach(Instance::close);
    redis.close();
  }

  private void start(int instances, String property) {
    for (int i = 0; i < instances; i++) {
      fleet.add(new Instance(redis.port(), ADOPTED, property));
    }
  }

  private static StringRedisTemplate template(Instance of) {
    return of.context.getBean(StringRedisTemplate.class);
  }

  private void awaitIdle() {
    fleet.forEach(Instance::awaitIdle);
  }

  /** Removes the key from every cache of the library, as another Redis client. */
  private void delete(String id) {
    awaitIdle();
    redis.console().command("DEL", "books::" + id, "shelf:top::" + id, "lists::" + id);
  }

  private void cacheAndDelete(String id, Read read) {
    read.apply(fleet.get(0), () -> "first");
    delete(id);
  }

  /** Starts four callers during a load of outdated data, and checks their results and the cache. */
  private void assertHerdGets(String expected, Read read) {
    HeldQuery outdated = new HeldQuery(() -> "old");
    CompletableFuture<String> older = later(() -> read.apply(fleet.get(0), outdated));
    outdated.awaitRuns(1);
    AtomicInteger loads = new AtomicInteger();
    Query current = () -> "new " + loads.incrementAndGet();
    List<CompletableFuture<String>> herd =
        IntStream.range(0, 4)
            .mapToObj(i -> later(() -> read.apply(fleet.get(i % fleet.size()), current)))
            .toList();
    awaitWaiters(4, fleet.toArray(Instance[]::new));
    outdated.release();

    assertThat(older.join()).isEqualTo("old");
    assertThat(herd).extracting(CompletableFuture::join).containsOnly(expected);
    awaitIdle();
    assertThat(read.apply(fleet.get(0), () -> "not cached")).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void callersDuringALoadAfterAnExternalDelete_shareOneSecondLoad(String client) {
    start(2, "spring.data.redis.client-type=" + client);
    for (Shape shape : Shape.values()) {
      if (shape.isBlocking() || client.equals("lettuce")) {
        Read read = (app, query) -> shape.read(app.library, shape.name(), query);
        cacheAndDelete(shape.name(), read);
        assertHerdGets("new 1", read);
      }
    }
  }

  @Test
  void cacheAside_afterAnExternalDelete_reloadsWithoutReadingTheOldValue() {
    start(1, "spring.data.redis.client-type=lettuce");
    Instance app = fleet.get(0);
    CacheAside<String, String> aside =
        app.context.getBean(CacheAsideFactory.class).create("names", template(app));
    Duration ttl = Duration.ofMinutes(10);
    Read read =
        (any, query) -> aside.get("books::1", ttl, () -> aside.get("books::1", ttl, query::get));

    cacheAndDelete("1", read);
    assertHerdGets("new 1", read);
  }

  @Test
  void reloadAfterAnExternalDelete_nestedCallForTheSameKey_skipsTheOldValue() {
    start(1, "spring.data.redis.client-type=lettuce");
    Read read = (app, query) -> app.library.find("1", () -> app.library.unless("1", query));

    cacheAndDelete("1", read);
    assertHerdGets("new 1", read);
  }

  @Test
  void concurrentCallers_onceAnEvictionsMarkHasExpired_loadOnce() {
    start(1, "spring.data.redis.client-type=lettuce");
    Instance app = fleet.get(0);
    Read read = (any, query) -> app.library.find("1", query);
    read.apply(app, () -> "first");
    List<Runnable> evictions =
        List.of(
            () -> app.library.evict("1"),
            app.library::evictAll,
            () -> app.cache("books").evictIfPresent("1"),
            () -> app.cache("books").invalidate(),
            () -> Instance.TRANSACTION.executeWithoutResult(status -> app.library.evict("1")));

    for (Runnable eviction : evictions) {
      awaitIdle();
      assertThat(template(app).keys("pdk:*")).as("receipts").hasSize(1);
      eviction.run();
      app.expireMarks();
      assertHerdGets("old", read);
    }
  }

  @ParameterizedTest
  @CsvSource({"paddock.defaults", "paddock.caches.books"})
  void confirmLoadsAlways_waitersOnANeverCachedKeyGetASecondLoad_evenIfTheMethodEvictsIt(
      String prefix) {
    start(1, prefix + ".confirm-loads=always");

    assertHerdGets("new 1", (app, query) -> app.library.find("1", query));
    assertHerdGets(
        "new 1",
        (app, query) ->
            app.library.find(
                "2",
                () -> {
                  app.library.evict("2");
                  return query.get();
                }));
  }

  @Test
  void confirmLoadsNever_afterAnExternalDelete_waitersGetTheFirstLoad_andNoExtraKeyIsWritten() {
    start(1, "paddock.caches.books.confirm-loads=never");
    Read read = (app, query) -> app.library.find("1", query);

    cacheAndDelete("1", read);
    assertHerdGets("old", read);

    assertThat(template(fleet.get(0)).keys("*")).containsExactly("books::1");
  }

  private Instance startScanning(String client) {
    fleet.add(
        new Instance(
            redis.port(),
            Instance.manager(factory ->
                RedisCacheManager.builder(
                        RedisCacheWriter.nonLockingRedisCacheWriter(
                            factory, BatchStrategies.scan(100)))
                    .enableStatistics()
                    .build()),
            "spring.data.redis.client-type=" + client));
    Instance app = fleet.get(0);
    app.library.find("1", () -> "Tides");
    awaitIdle();
    return app;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void clearWithScan_alsoDeletesBookkeepingKeysWrittenDuringTheClear(String client) {
    Instance app = startScanning(client);
    Cache books = app.cache("books");

    for (Runnable clear : List.<Runnable>of(books::clear, books::invalidate)) {
      app.library.find("1", () -> "Tides");
      awaitIdle();
      String receipt = template(app).keys("pdk:*").iterator().next();
      redis.console().command("RENAME", receipt, "later");
      // The clear finds this load's receipt, and blocks on the paused Redis while deleting it.
      app.library.find("2", () -> "Tides");
      awaitIdle();
      redis.console().command("CLIENT", "PAUSE", "60000", "WRITE");
      var clearing = CompletableFuture.runAsync(clear, task -> new Thread(task).start());
      awaitBlockedClients(1);
      try (Jedis other = new Jedis("127.0.0.1", redis.port(), 60_000)) {
        var lateFill = later(() -> other.rename("later", receipt));
        awaitBlockedClients(2);
        redis.console().command("CLIENT", "UNPAUSE");
        lateFill.join();
      }
      clearing.join();
      app.expireMarks();

      assertThat(template(app).keys("*")).isEmpty();
    }
    assertThat(((RedisCache) books).getStatistics().getDeletes()).isEqualTo(4);
  }

  private void awaitBlockedClients(int count) {
    Instance.eventually(
        () -> redis.console().text("INFO", "clients").contains("blocked_clients:" + count));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void clearWithScan_aclDeniesPaddocksKeys_stillDeletesTheValues(String client) {
    Instance app = startScanning(client);
    redis.console().command("ACL", "SETUSER", "default", "resetkeys", "~books::*");

    app.library.evictAll();
    awaitIdle();

    assertThat(template(app).hasKey("books::1")).isFalse();
  }
}
