/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.transaction.reactive.TransactionContextManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests early refresh of adopted caches. With these settings, a value is due for a refresh as soon
 * as an instance knows its TTL.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
final class EarlyRefreshIT {
  private static final long HOUR = 3_600;
  private static final String TEN_HOURS = "spring.cache.redis.time-to-live=10h";
  private static final String BOOKS_REFRESH = "paddock.caches.books.early-refresh-at=1e-9";
  private static final String[] REFRESHING = {
    Instance.ADOPTED, TEN_HOURS, BOOKS_REFRESH, "paddock.caches.lists.early-refresh-at=1e-9"
  };

  /** The number of hits after which an instance has certainly asked Redis for a key's TTL. */
  private static final int HITS = 8;

  private static RedisServerProcess redis;
  private static Instance app;
  private static Instance other;
  private static StringRedisTemplate client;

  private final String id = UUID.randomUUID().toString();
  private final String key = "books::" + id;
  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
    app = new Instance(redis.port(), REFRESHING);
    other = new Instance(redis.port(), REFRESHING);
    client = app.context.getBean(StringRedisTemplate.class);
  }

  @AfterAll
  static void stop() {
    app.close();
    other.close();
    redis.close();
  }

  /** Stores a value through the other instance, with a shorter TTL. Returns its Redis key. */
  private String due(Shape shape) {
    String cache = shape == Shape.LIST || shape == Shape.FLUX ? "lists" : "books";
    other.cache(cache).put(id, cache.equals("lists") ? new ArrayList<>(List.of("old")) : "old");
    String stored = cache + "::" + id;
    other.awaitIdle();
    assertThat(client.expire(stored, Duration.ofHours(1))).isTrue();
    return stored;
  }

  private Query counted(Supplier<String> result) {
    return () -> {
      runs.incrementAndGet();
      return result.get();
    };
  }

  private static <T> List<T> hits(Supplier<T> call) {
    return Stream.generate(call).limit(HITS).toList();
  }

  /** Reads the key until a hit starts the refresh query, and returns that call. */
  private CompletableFuture<String> refreshing(Shape shape, HeldQuery query) {
    var call =
        later(() ->
            Stream.generate(() -> shape.read(app.library, id, query))
                .limit(HITS)
                .filter(result -> !result.equals("old"))
                .findFirst()
                .orElse("never refreshed"));
    eventually(() -> query.runs() == 1 || call.isDone());
    assertThat(call).isNotDone();
    return call;
  }

  private static long secondsLeft(String stored) {
    return client.getExpire(stored);
  }

  @ParameterizedTest
  @EnumSource
  void oneCallerRefreshes_whileAllOthersKeepHitting(Shape shape) {
    String stored = due(shape);
    HeldQuery query = new HeldQuery(() -> "new");
    var refresher = refreshing(shape, query);

    assertThat(hits(() -> shape.read(app.library, id, query))).containsOnly("old");
    assertThat(hits(() -> shape.read(other.library, id, query))).containsOnly("old");
    query.release();

    assertThat(refresher.join()).isEqualTo("new");
    app.awaitIdle();
    assertThat(secondsLeft(stored)).isGreaterThan(9 * HOUR);
    assertThat(query.runs()).isEqualTo(1);
    assertThat(shape.read(other.library, id, () -> "new")).isEqualTo("new");
    assertThat(client.keys("*" + id))
        .as("other caches are left alone")
        .containsExactlyInAnyOrder(
            stored, new String(AdoptedForm.leaseKey(stored.getBytes(UTF_8)), UTF_8));
  }

  @ParameterizedTest
  @EnumSource
  void failedRefresh_returnsTheCachedValue_andLeavesItStored(Shape shape) {
    String stored = due(shape);
    Query failing =
        counted(() -> {
          throw new IllegalStateException("the database is down");
        });

    assertThat(hits(() -> shape.read(app.library, id, failing))).containsOnly("old");

    assertThat(runs).hasPositiveValue();
    assertThat(secondsLeft(stored)).isBetween(1L, HOUR);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNLESS", "LIST", "FUTURE", "MONO"})
  void refreshResultExcludedByUnless_isNeitherReturnedNorStored(Shape shape) {
    String stored = due(shape);

    assertThat(hits(() -> shape.read(app.library, id, counted(() -> "draft")))).containsOnly("old");

    assertThat(runs).hasPositiveValue();
    assertThat(secondsLeft(stored)).isBetween(1L, HOUR);
  }

  @Test
  void fluxRefreshThatFailsHalfway_emitsOnlyTheCachedValue() {
    due(Shape.FLUX);
    Flux<String> failing =
        Mono.fromSupplier(counted(() -> "half")).concatWith(Mono.error(new RuntimeException()));

    assertThat(hits(() -> app.library.flux(id, failing).collectList().block()))
        .containsOnly(List.of("old"));
    assertThat(runs).hasPositiveValue();
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC"})
  void refresh_runsOnItsCallersThread(Shape shape) {
    due(shape);
    Library.TENANT.set("north");
    try {
      var answers = hits(() -> shape.read(app.library, id, Library.TENANT::get));
      assertThat(answers).contains("north");
      if (shape == Shape.SYNC) {
        // A sync method returns only after its value is stored, so the last read sees it.
        assertThat(answers).endsWith("north");
      }
    } finally {
      Library.TENANT.remove();
    }

    app.awaitIdle();
    assertThat(secondsLeft(key)).isGreaterThan(9 * HOUR);
    assertThat(other.cache("books").get(id, String.class)).isEqualTo("north");
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC", "FUTURE"})
  void callerInATransaction_doesNotRefresh(Shape shape) {
    due(shape);

    Instance.TRANSACTION.executeWithoutResult(status ->
        assertThat(hits(() -> shape.read(app.library, id, counted(() -> "uncommitted"))))
            .containsOnly("old"));

    assertThat(runs).hasValue(0);
    assertThat(hits(() -> shape.read(app.library, id, () -> "committed"))).contains("committed");
  }

  @Test
  void subscriberInAReactiveTransaction_doesNotRefresh() {
    due(Shape.MONO);

    assertThat(
            hits(() ->
                app.library
                    .mono(id, () -> Mono.fromSupplier(counted(() -> "uncommitted")))
                    .contextWrite(TransactionContextManager.createTransactionContext())
                    .block()))
        .containsOnly("old");
    assertThat(runs).hasValue(0);
  }

  @Test
  void methodOnlyCalledInTransactions_logsOneWarningThatItIsNotRefreshedEarly() {
    due(Shape.PLAIN);
    try (EngineLog log = new EngineLog();
        Instance fresh = new Instance(redis.port(), REFRESHING)) {
      fresh.library.sync(id, () -> "old");
      Instance.TRANSACTION.executeWithoutResult(status -> {
        for (int i = 0; i < 250; i++) {
          fresh.library.find(id, () -> "new");
          fresh.library.sync(id, () -> "new");
        }
      });

      assertThat(log.lines())
          .filteredOn(warning -> warning.contains("only been called inside transactions"))
          .singleElement()
          .asString()
          .contains("Library.find");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deleteDuringARefresh_isNotUndone_withOrWithoutPaddock(boolean paddock) {
    due(Shape.SYNC);
    HeldQuery query = new HeldQuery(() -> "read before the delete");
    var refresher = refreshing(Shape.SYNC, query);

    if (paddock) {
      other.cache("books").evictIfPresent(id);
    } else {
      client.delete(key);
    }
    query.release();
    refresher.join();

    assertThat(client.hasKey(key)).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC", "FUTURE"})
  void nestedCacheableCallForTheKeyBeingRefreshed_runsItsMethodInsteadOfReturningTheOldValue(
      Shape inner) {
    due(Shape.UNLESS);
    Query delegating = () -> inner.read(app.library, id, () -> "new");

    assertThat(hits(() -> app.library.unless(id, delegating))).contains("new");

    app.awaitIdle();
    assertThat(other.cache("books").get(id, String.class)).isEqualTo("new");
  }

  @Test
  void refreshThatEvictsItsOwnKey_isStillStored() {
    due(Shape.SYNC);
    Query evicting =
        counted(() -> {
          app.cache("books").evictIfPresent(id);
          return "new";
        });

    for (int i = 0; i < HITS && runs.get() == 0; i++) {
      app.library.sync(id, evicting);
    }

    assertThat(other.cache("books").get(id, String.class)).isEqualTo("new");
  }

  @Test
  void interruptedRefresh_returnsTheCachedValue_andKeepsTheInterrupt() {
    due(Shape.PLAIN);
    Query interrupted =
        counted(() -> {
          Thread.currentThread().interrupt();
          throw new IllegalStateException(new InterruptedException());
        });

    for (int i = 0; i < HITS && runs.get() == 0; i++) {
      assertThat(app.library.find(id, interrupted)).isEqualTo("old");
    }

    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void refreshAndTtlInPaddockDefaults_areNotAppliedToExistingCaches(CapturedOutput output) {
    try (Instance store =
        new Instance(
            redis.port(),
            Instance.ADOPTED,
            TEN_HOURS,
            "paddock.defaults.early-refresh-at=1e-9",
            "paddock.defaults.jitter=0.5",
            "paddock.defaults.time-to-live=1m")) {
      store.library.save(id, "code");
      store.awaitIdle();
      assertThat(secondsLeft(key)).isGreaterThan(10 * HOUR - 120);
      client.expire(key, Duration.ofHours(1));

      assertThat(hits(() -> store.library.find(id, counted(() -> null)))).containsOnly("code");
      assertThat(runs).hasValue(0);
    }
    assertThat(output)
        .contains(
            "paddock.defaults.early-refresh-at has no effect: an adopted cache takes it only");
  }

  @Test
  void perCacheTtlAndJitter_applyToEveryWrite() {
    try (Instance own =
        new Instance(
            redis.port(),
            Instance.ADOPTED,
            "paddock.caches.books.time-to-live=10h",
            "paddock.caches.books.jitter=0.5")) {
      for (int i = 0; i < 5; i++) {
        own.library.find(id + "plain" + i, () -> "v");
        own.library.sync(id + "sync" + i, () -> "v");
        own.library.future(id + "future" + i, () -> "v").join();
        own.library.save(id + "put" + i, "v");
        own.cache("books").putIfAbsent(id + "absent" + i, "v");
      }
      own.library.list(id, () -> "v");
      own.awaitIdle();
      assertThat(client.keys(key + "*")).hasSize(25);
      assertThat(client.hasKey("lists::" + id)).isTrue();
    }

    List<Long> ttls = client.keys(key + "*").stream().map(EarlyRefreshIT::secondsLeft).toList();
    assertThat(ttls).allMatch(ttl -> ttl > 5 * HOUR - 120 && ttl <= 10 * HOUR);
    assertThat(ttls.stream().map(ttl -> ttl / HOUR).distinct()).hasSizeGreaterThan(1);
    assertThat(secondsLeft("lists::" + id)).isEqualTo(-1);
  }

  @Test
  void ttlFunction_decidesWhenEachValueIsRefreshed() {
    RedisCacheConfiguration perValue =
        RedisCacheConfiguration.defaultCacheConfig()
            .entryTtl(
                (name, value) -> name.equals(id) ? Duration.ofMinutes(1) : Duration.ofDays(1));
    try (Instance own = withConfiguration(perValue)) {
      due(Shape.PLAIN);
      String longLived = "long-lived " + id;
      other.library.sync(longLived, () -> "old");

      assertThat(hits(() -> own.library.find(id, () -> "new"))).containsOnly("old");
      assertThat(hits(() -> own.library.find(longLived, () -> "new"))).contains("new");
    }
  }

  @Tag("ci")
  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC", "FUTURE"})
  void whileRedisPausesWrites_aRefreshHoldsUpNoRead(Shape shape) {
    due(shape);
    CompletableFuture<?> refresher;
    redis.console().command("CLIENT", "PAUSE", 600_000, "WRITE");
    try {
      refresher = later(() -> hits(() -> shape.read(app.library, id, () -> "new")));
      eventually(() -> redis.console().text("INFO", "clients").contains("blocked_clients:1"));

      var read = later(() -> shape.read(app.library, id, () -> "new"));
      eventually(read::isDone);
      assertThat(read.join()).isEqualTo("old");
    } finally {
      redis.console().command("CLIENT", "UNPAUSE");
    }
    refresher.join();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cacheWithTimeToIdleOrNoTtl_isNotRefreshed_andLogsThisAtStartup(
      boolean idle, CapturedOutput output) {
    RedisCacheConfiguration plain = RedisCacheConfiguration.defaultCacheConfig();
    try (Instance own =
        withConfiguration(idle ? plain.entryTtl(Duration.ofHours(10)).enableTimeToIdle() : plain)) {
      due(Shape.PLAIN);

      assertThat(hits(() -> own.library.find(id, () -> "new"))).containsOnly("old");
      assertThat(hits(() -> own.library.sync(id, () -> "new"))).containsOnly("old");
    }
    assertThat(output)
        .contains(
            "paddock.caches.books.early-refresh-at has no effect: the cache has "
                + (idle ? "time-to-idle" : "no TTL"));
  }

  private static Instance withConfiguration(RedisCacheConfiguration configuration) {
    return new Instance(
        redis.port(),
        Instance.manager(
            factory -> RedisCacheManager.builder(factory).cacheDefaults(configuration).build()),
        BOOKS_REFRESH);
  }
}
