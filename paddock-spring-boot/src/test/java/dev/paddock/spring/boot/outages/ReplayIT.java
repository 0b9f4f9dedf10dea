/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.StoreException;
import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Tests writes that Redis rejects or never receives, and the loss of the key in which a cache
 * records its last clear.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class ReplayIT {
  private static final String NATIVE = "paddock.enabled=true";
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<Instance> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(boolean lenient, String... properties) {
    Instance instance =
        new Instance(
            redis.port(),
            context -> {
              if (started.isEmpty()) {
                context.registerBean(PaddockMetrics.class, () -> PaddockMetrics.of(meters));
              }
              if (lenient) {
                context.register(LenientErrors.class);
              }
            },
            properties);
    started.add(instance);
    return instance;
  }

  private void rejectWrites(boolean on) {
    redis.console().command("CONFIG", "SET", "min-replicas-to-write", on ? "1" : "0");
  }

  private double pending() {
    return meters.get("paddock.invalidation.pending").tag("cache", "books").gauge().value();
  }

  private double count(String outcome) {
    return meters
        .get("paddock.invalidation.replay")
        .tags("cache", "books", "outcome", outcome)
        .counter()
        .count();
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  void failedWrite_hidesTheOldValueLocally_andIsRetriedForOtherInstances(String mode) {
    Instance app = start(true, mode);
    Library here = app.library;
    Instance there = start(false, mode);
    List<Consumer<String>> writes =
        List.of(here::evict, id -> here.save(id, "new"), id -> here.evictAll());
    for (Consumer<String> write : writes) {
      String id = UUID.randomUUID().toString();
      here.find(id, () -> "old");
      app.awaitIdle();
      rejectWrites(true);
      write.accept(id);
      for (var shape :
          List.of(
              Library.Shape.FUTURE, Library.Shape.MONO, Library.Shape.PLAIN, Library.Shape.SYNC)) {
        assertThat(shape.read(here, id, () -> "new")).as("%s", shape).isEqualTo("new");
      }
      eventually(() -> pending() == 1);
      eventually(() ->
          PaddockHealth.of(app.context.getBeanFactory())
              .details()
              .toString()
              .contains("INVALIDATIONS_QUEUED"));
      assertThat(there.cache("books").get(id, String.class)).isEqualTo("old");

      rejectWrites(false);
      eventually(() -> pending() == 0 && !"old".equals(there.cache("books").get(id, String.class)));
    }
    eventually(() -> count("replayed") == 3);
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  void writesLostOnTheNetwork_areRetried(String mode) {
    Instance there = start(false, mode);
    there.library.find("1", () -> "old");
    there.library.list("1", () -> "old");
    there.awaitIdle();
    try (FaultProxy proxy = FaultProxy.to(redis.port());
        Instance here =
            start(
                false,
                mode,
                "spring.data.redis.port=" + proxy.port(),
                "paddock.command-timeout=300ms",
                "spring.data.redis.timeout=1s",
                "paddock.defaults.return-when-queued=true")) {
      proxy.refuse(true);
      proxy.reset();
      here.library.save("1", "new");
      here.cache("lists").clear();
      assertThat(there.cache("books").get("1", String.class)).isEqualTo("old");
      proxy.heal();
      eventually(() ->
          !"old".equals(there.cache("books").get("1", String.class))
              && there.cache("lists").get("1") == null);
    }
  }

  @ParameterizedTest
  @CsvSource({
    NATIVE + ", lettuce",
    NATIVE + ", jedis",
    Instance.ADOPTED + ", lettuce",
    Instance.ADOPTED + ", jedis"
  })
  void shutdown_retriesQueuedEvictions(String mode, String client) {
    Instance app = start(true, mode, "spring.data.redis.client-type=" + client);
    Instance there = start(false, mode);
    app.library.find("1", () -> "old");
    app.awaitIdle();
    assertThat(there.cache("books").get("1", String.class)).isEqualTo("old");
    rejectWrites(true);
    app.library.evict("1");
    eventually(() -> pending() == 1);
    assertThat(there.cache("books").get("1", String.class)).isEqualTo("old");

    rejectWrites(false);
    app.close();

    assertThat(there.cache("books").get("1", String.class)).isNull();
  }

  @Test
  void failureToStoreALoadedValue_isNotQueuedForRetry() {
    Library library = start(true, Instance.ADOPTED, JEDIS).library;
    library.find("1", () -> "old");
    redis.kill();
    assertThat(library.find("2", () -> "loaded")).isEqualTo("loaded");
    assertThat(pending()).isZero();
    library.evict("1");
    assertThat(pending()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  void failedWrite_throwsUnlessReturnWhenQueuedIsSet(String mode) {
    Instance app = start(false, mode, JEDIS, "paddock.caches.lists.return-when-queued=true");
    app.library.find("1", () -> "old");
    app.library.list("1", () -> "old");
    rejectWrites(true);
    assertThatThrownBy(() -> app.cache("books").evict("1"))
        .isInstanceOf(mode.equals(NATIVE) ? StoreException.class : DataAccessException.class);
    app.cache("lists").evict("1");
    rejectWrites(false);
    assertThat(app.cache("books").putIfAbsent("1", "new")).isNull();
    assertThat(app.library.list("1", () -> "new")).containsExactly("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryQueueOverflow_clearsTheCacheOnlyIfItHasAKeyPrefix(boolean prefix) {
    Library library =
        start(
                true,
                Instance.ADOPTED,
                "paddock.defaults.max-queued-invalidations=1",
                "spring.cache.redis.use-key-prefix=" + prefix)
            .library;
    redis.console().command("SET", "session", "not a cache entry");
    List<String> ids = List.of("1", "2", "3");
    ids.forEach(id -> library.find(id, () -> "old"));
    started.forEach(Instance::awaitIdle);
    rejectWrites(true);
    ids.forEach(id -> library.save(id, "new"));
    eventually(() -> count("overflow") > 0 && count("overflow") + count("queued") == 3);
    rejectWrites(false);
    eventually(() -> pending() == 0);
    assertThat(redis.console().command("EXISTS", "session", "books::1", "books::2", "books::3"))
        .isEqualTo(1L);
    for (String id : ids) {
      assertThat(library.find(id, () -> "new")).isEqualTo("new");
      assertThat(library.find(id, () -> "not cached")).isEqualTo("new");
    }
  }

  @Test
  void retryQueueOverflow_keepsOtherDataUnderACustomPrefix() {
    Instance app =
        new Instance(
            redis.port(),
            Instance.manager(factory ->
                    RedisCacheManager.builder(factory)
                        .cacheDefaults(
                            RedisCacheConfiguration.defaultCacheConfig()
                                .computePrefixWith(name -> name + ":"))
                        .build())
                .andThen(context -> context.register(LenientErrors.class)),
            JEDIS,
            "paddock.defaults.max-queued-invalidations=1");
    started.add(app);
    Supplier<String> health = () -> PaddockHealth.of(app.context.getBeanFactory()).toString();
    redis.console().command("SET", "books:sold", "not a cache entry");
    List<String> ids = List.of("1", "2", "3");
    ids.forEach(id -> app.library.find(id, () -> "old"));
    app.library.find("unchanged", () -> "cached");
    rejectWrites(true);
    ids.forEach(id -> app.library.save(id, "new"));
    rejectWrites(false);
    eventually(() ->
        redis.console().command("EXISTS", "books:1").equals(0L)
            && !health.get().contains("INVALIDATIONS_QUEUED"));

    assertThat(redis.console().command("EXISTS", "books:sold")).isEqualTo(1L);
    ids.forEach(id -> assertThat(app.library.find(id, () -> "new")).isEqualTo("new"));
    assertThat(app.library.find("unchanged", () -> "reloaded")).isEqualTo("cached");
    assertThat(health.get()).contains("INVALIDATIONS_OVERFLOWED");
    app.library.evictAll();
    assertThat(health.get()).doesNotContain("INVALIDATIONS_OVERFLOWED");
  }

  @Test
  void retryQueueOverflowAfterAFailedClear_stillTreatsEveryKeyAsAMiss() {
    Library library =
        start(
                true,
                Instance.ADOPTED,
                JEDIS,
                "paddock.defaults.max-queued-invalidations=1",
                "spring.cache.redis.use-key-prefix=false")
            .library;
    library.find("1", () -> "old");
    rejectWrites(true);
    library.evictAll();
    library.evict("2");
    assertThat(count("overflow")).isEqualTo(1);
    assertThat(library.find("1", () -> "new")).isEqualTo("new");
  }

  @Test
  void asyncReadsInAnOutageAfterAFailedClear_timeOutTogether() {
    hangAfterAFailedClear(
        "2s",
        books -> {
          // If these reads timed out a few at a time, they would take minutes.
          var reads = IntStream.range(0, 500).mapToObj(books::retrieve).toList();
          eventually(() -> reads.stream().allMatch(CompletableFuture::isCompletedExceptionally));
        });
  }

  @Test
  void asyncReadsInAnOutageAfterAFailedClear_neverBlockAnEventLoop() {
    hangAfterAFailedClear(
        "10m",
        books -> {
          int moreThanCanQueue = 10_100;
          var sent =
              Mono.fromCallable(
                      () -> IntStream.range(0, moreThanCanQueue).mapToObj(books::retrieve).toList())
                  .subscribeOn(Schedulers.parallel())
                  .toFuture();
          // No read may block, although the queue is full. One that did would time the test out.
          assertThat(sent.join()).noneMatch(CompletableFuture::isDone);
        });
  }

  private void hangAfterAFailedClear(String timeout, Consumer<Cache> test) {
    try (FaultProxy proxy = FaultProxy.to(redis.port());
        Instance app =
            start(
                true,
                Instance.ADOPTED,
                "spring.data.redis.port=" + proxy.port(),
                "spring.data.redis.timeout=" + timeout)) {
      Cache books = app.cache("books");
      app.library.find("1", () -> "old");
      eventually(() -> books.retrieve("1").join() != null);
      rejectWrites(true);
      app.library.evictAll();
      eventually(() -> pending() == 1);
      proxy.blackHoleUp(true);
      try {
        test.accept(books);
      } finally {
        proxy.healByReset();
      }
    }
  }

  @Test
  void clearedValues_afterRedisLosesTheKeyThatRecordsTheClear_areStillMisses() {
    Library library = start(false, "paddock.defaults.tag-lag=0").library;
    library.find("1", () -> "old");
    start(false).library.evictAll();
    redis
        .console()
        .command("EVAL", "return redis.call('DEL', unpack(redis.call('KEYS', 'pdk:all:*')))", "0");
    assertThat(start(false).cache("books").get("1")).isNull();
    assertThat(library.find("1", () -> "new")).isEqualTo("new");
  }
}
