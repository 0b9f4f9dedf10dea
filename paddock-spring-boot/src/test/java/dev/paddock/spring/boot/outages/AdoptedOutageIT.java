/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.InstanceOfAssertFactories.BYTE_ARRAY;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.springframework.data.redis.cache.RedisCacheWriter.nonLockingRedisCacheWriter;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests adopted caches while Redis is down or hangs. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class AdoptedOutageIT {
  private static final String JEDIS = "spring.data.redis.client-type=jedis";
  private static final String IMPATIENT = "spring.data.redis.timeout=300ms";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> started = new ArrayList<>();
  private final List<Throwable> readErrors = new CopyOnWriteArrayList<>();
  private final List<Throwable> writeErrors = new CopyOnWriteArrayList<>();

  private record Errors(CacheErrorHandler errorHandler) implements CachingConfigurer {}

  @AfterEach
  void stop() {
    redis.close();
    started.forEach(Instance::close);
  }

  private static void assumeBackgroundWrites() {
    assumeTrue(
        SpringInternals.writesInBackground(
            nonLockingRedisCacheWriter(new LettuceConnectionFactory())),
        "synchronous writes wait for a paused Redis, as they do without Paddock");
  }

  private void lenient(AnnotationConfigApplicationContext context) {
    CacheErrorHandler handler =
        new SimpleCacheErrorHandler() {
          @Override
          public void handleCacheGetError(RuntimeException error, Cache cache, Object key) {
            readErrors.add(FutureErrors.unwrap(error));
          }

          @Override
          public void handleCachePutError(
              RuntimeException error, Cache cache, Object key, @Nullable Object value) {
            writeErrors.add(error);
          }

          @Override
          public void handleCacheEvictError(RuntimeException error, Cache cache, Object key) {
            writeErrors.add(error);
          }

          @Override
          public void handleCacheClearError(RuntimeException error, Cache cache) {
            writeErrors.add(error);
          }
        };
    context.registerBean(CachingConfigurer.class, () -> new Errors(handler));
  }

  private Instance start(Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    List<String> all = new ArrayList<>(List.of(Instance.ADOPTED));
    all.addAll(List.of(properties));
    Instance instance = new Instance(redis.port(), beans, all.toArray(String[]::new));
    started.add(instance);
    return instance;
  }

  private static boolean wasNotSent(@Nullable Throwable error) {
    return error != null && String.valueOf(error.getMessage()).contains("circuit breaker is open");
  }

  /**
   * Reads until a call does not run its method. The value alone does not prove a hit, because a
   * read that times out runs the method, whose result may then be stored.
   */
  private static void cache(Instance app, Shape shape, String id) {
    eventually(() -> {
      HeldQuery query = new HeldQuery(() -> "cached");
      query.release();
      return catchThrowable(() -> shape.read(app.library, id, query)) == null && query.runs() == 0;
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void lateCallers_whileRedisIsDown_shareTheNextLoad_andEachReadErrorIsReported(String client) {
    redis.kill();
    Instance app = start(this::lenient, "spring.data.redis.client-type=" + client);
    for (Shape shape : Shape.values()) {
      if (shape.isBlocking() || client.equals("lettuce")) {
        readErrors.clear();
        HeldQuery query = new HeldQuery(() -> "Tides");
        var calls = app.lateHerd(4, query, library -> shape.read(library, "1", query));
        query.release();
        // The LIST shape empties the list it gets, so this fails if callers share one list object.
        assertThat(calls).as("%s", shape).extracting(CompletableFuture::join).containsOnly("Tides");
        assertThat(query.runs()).as("loads of %s", shape).isEqualTo(2);
        assertThat(readErrors).as("errors of %s", shape).hasSizeGreaterThanOrEqualTo(4);
        assertThat(readErrors).noneMatch(AdoptedOutageIT::wasNotSent);
        assertThat(shape.read(app.library, "1", () -> "not kept")).isEqualTo("not kept");
      }
    }
  }

  @Test
  void redisDown_callAfterAWriteOrWithAnotherKeyPrefix_loadsItselfInsteadOfWaiting() {
    redis.kill();
    Instance app =
        start(
            Instance.manager(factory ->
                    RedisCacheManager.builder(factory)
                        .cacheDefaults(
                            RedisCacheConfiguration.defaultCacheConfig()
                                .computePrefixWith(name -> Library.TENANT.get() + name))
                        .build())
                .andThen(this::lenient),
            JEDIS);
    Library library = app.library;
    List<Runnable> changes =
        List.of(
            () -> library.save("1", "new"),
            () -> library.evict("1"),
            library::evictAll,
            () -> Library.TENANT.set("other"));
    for (Runnable change : changes) {
      HeldQuery old = new HeldQuery(() -> "old");
      var first = later(() -> library.find("1", old));
      old.awaitRuns(1);
      change.run();
      assertThat(library.sync("1", () -> "new")).isEqualTo("new");
      old.release();
      assertThat(first.join()).isEqualTo("old");
    }
    Library.TENANT.remove();
  }

  @Test
  void lateCallers_ofAKeyWhoseEvictionFailed_shareTheNextLoad() {
    Instance app = start(this::lenient, JEDIS);
    app.library.find("1", () -> "old");
    redis.console().command("CONFIG", "SET", "min-replicas-to-write", "1");
    app.library.evict("1");
    HeldQuery query = new HeldQuery(() -> "new");
    var calls = app.lateHerd(4, query, library -> library.find("1", query));
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("new");
    assertThat(query.runs()).isEqualTo(2);
  }

  @Test
  void readOnlyTransactions_withTheOutboxWhileRedisIsDown_shareTwoLoads() throws SQLException {
    DataSource database =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    var manager = new DataSourceTransactionManager(database);
    Instance app =
        start(
            context -> {
              lenient(context);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(DataSourceTransactionManager.class, () -> manager);
            },
            JEDIS,
            "paddock.outbox.enabled=true");
    cache(app, Shape.PLAIN, "warm");
    redis.kill();
    TransactionTemplate snapshot = new TransactionTemplate(manager);
    snapshot.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
    snapshot.setReadOnly(true);
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = app.lateHerd(4, query, library -> snapshot.execute(tx -> library.find("1", query)));
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(2);
  }

  @Test
  void keyOfTheWrongType_isOverwrittenAsInPlainSpring() {
    Library library = start(this::lenient, JEDIS).library;
    redis.console().command("LPUSH", "books::1", "not a string");
    assertThat(library.find("1", () -> "Tides")).isEqualTo("Tides");
    assertThat(library.find("1", () -> "not cached")).isEqualTo("Tides");
  }

  @Tag("ci")
  @ParameterizedTest
  @CsvSource({"lettuce, PLAIN", "jedis, SYNC", "lettuce, MONO"})
  void hungRedis_withALenientErrorHandler_readsFailFastUntilItIsBack(String client, Shape shape) {
    Instance app = start(this::lenient, IMPATIENT, "spring.data.redis.client-type=" + client);
    cache(app, shape, "1");
    readErrors.clear();
    redis.pause();
    try {
      for (int call = 0; call < 5; call++) {
        assertThat(shape.read(app.library, "1", () -> "ran")).isEqualTo("ran");
      }
    } finally {
      redis.resume();
    }
    List<Throwable> errors = List.copyOf(readErrors);
    assertThat(errors)
        .map(AdoptedOutageIT::wasNotSent)
        .containsExactly(false, false, false, true, true);
    assertThat(errors.get(3)).hasSameClassAs(errors.get(2)).isNotSameAs(errors.get(4));
    assertThat(errors.get(3).getCause()).hasSameClassAs(errors.get(2).getCause());
    cache(app, shape, "1");
    assertThat(redis.console().command("INFO", "commandstats"))
        .asInstanceOf(BYTE_ARRAY)
        .asString()
        .as("the probe asks for no value")
        .contains("cmdstat_exists");
  }

  @Tag("ci")
  @Test
  void hungRedis_withTheDefaultErrorHandler_everyReadIsStillSent() {
    Instance app = start(context -> {}, IMPATIENT);
    cache(app, Shape.PLAIN, "1");
    redis.pause();
    try {
      for (int call = 0; call < 5; call++) {
        assertThat(catchThrowable(() -> app.library.find("1", () -> "ran")))
            .isNotNull()
            .matches(error -> !wasNotSent(error));
      }
    } finally {
      redis.resume();
    }
    cache(app, Shape.PLAIN, "1");
  }

  @Tag("ci")
  @Test
  void openCircuitBreaker_skipsStoringLoadedValues_butSendsPutsAndEvictions() {
    Instance app = start(this::lenient, IMPATIENT, JEDIS);
    cache(app, Shape.PLAIN, "1");
    redis.pause();
    try {
      IntStream.range(0, 3)
          .mapToObj(i -> later(() -> app.library.twoCaches("k" + i, () -> "ran")))
          .toList()
          .forEach(CompletableFuture::join);
      readErrors.clear();
      writeErrors.clear();
      HeldQuery query = new HeldQuery(() -> "Tides");
      var calls = Instance.herd(4, query, library -> library.twoCaches("2", query), app);
      query.release();
      assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
      assertThat(readErrors).hasSize(8).allMatch(AdoptedOutageIT::wasNotSent);
      assertThat(writeErrors).isEmpty();

      app.library.save("3", "new");
      assertThat(writeErrors).hasSize(1).noneMatch(AdoptedOutageIT::wasNotSent);
      assertThatThrownBy(() -> app.cache("books").evict("1")).hasSameClassAs(writeErrors.get(0));
    } finally {
      redis.resume();
    }
    app.awaitIdle();
    assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(0L);
    cache(app, Shape.PLAIN, "1");
  }

  @Tag("ci")
  @Test
  void redisPausesWrites_missStillReturns_andItsValueIsStoredAfterwards() {
    assumeBackgroundWrites();
    Instance app =
        start(context -> {}, "paddock.command-timeout=1s", "spring.data.redis.timeout=10m");
    cache(app, Shape.PLAIN, "1");
    redis.console().command("CLIENT", "PAUSE", "600000", "WRITE");
    try {
      assertThat(app.library.find("2", () -> "loaded")).isEqualTo("loaded");
    } finally {
      redis.console().command("CLIENT", "UNPAUSE");
    }

    app.awaitIdle();
    assertThat(app.cache("books").get("2")).isNotNull();
  }

  @Tag("ci")
  @Test
  void writePauseShorterThanTheClientTimeout_failsNoRead() {
    assumeBackgroundWrites();
    Instance app = start(context -> {}, "paddock.command-timeout=100ms");
    cache(app, Shape.PLAIN, "1");
    redis.console().command("CLIENT", "PAUSE", "60000", "WRITE");
    try {
      for (int id = 2; id < 8; id++) {
        assertThat(app.library.find("k" + id, () -> "loaded")).isEqualTo("loaded");
        assertThat(app.library.find("1", () -> "not cached")).isEqualTo("cached");
      }
    } finally {
      redis.console().command("CLIENT", "UNPAUSE");
    }
  }
}
