/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.locks.ReactiveTransactions;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.BatchStrategy;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * Tests {@code evict-again-after} on real servers. {@code RepeatedEvictionsTest} has the timing.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
final class EvictAgainIT {
  private static final String PROPERTY = "paddock.caches.books.evict-again-after";
  private static final String CLIENT = "spring.data.redis.client-type=";
  private static final Duration DELAY = Duration.ofMillis(200);

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  static class Editor {
    @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
    public void evictBefore(String id, Runnable update) {
      update.run();
    }

    @CacheEvict(cacheNames = "books", key = "#p0")
    public Mono<String> evictReactively(String id) {
      return Mono.just(id);
    }
  }

  private static Consumer<AnnotationConfigApplicationContext> with(String... properties) {
    return context -> TestPropertyValues.of(properties).applyTo(context);
  }

  private Instance start(String... properties) {
    return new Instance(
        redis.port(),
        with(properties).andThen(context -> context.register(Editor.class)),
        ADOPTED,
        PROPERTY + "=" + DELAY);
  }

  /** Reads as another request, outside the caller's transaction. */
  private static String read(Instance app, String id, String row) {
    String found = Library.later(() -> app.library.find(id, () -> row)).join();
    app.awaitIdle();
    return found;
  }

  private static void awaitRepair(Instance app, String id) {
    eventually(() -> read(app, id, "new").equals("new"));
  }

  /** Repeats the steps until they are quick enough to end before their eviction is repeated. */
  private static void withinDelay(Runnable steps) {
    eventually(() -> {
      long start = System.nanoTime();
      steps.run();
      return System.nanoTime() - start < DELAY.toNanos();
    });
  }

  private static void assertRepeated(Instance app, String id, Runnable eviction) {
    withinDelay(() -> {
      eviction.run();
      app.awaitIdle();
      assertThat(read(app, id, "old")).isEqualTo("old");
    });
    awaitRepair(app, id);
  }

  /** Returns once all repeats whose delay has begun have been sent. */
  private static void outlastDelay(Instance app) {
    assertRepeated(
        app, "clock", () -> Library.later(() -> app.cache("books").evictIfPresent("clock")).join());
  }

  private static void assertEvictionAndClearAreRepeated(Instance app) {
    assertRepeated(app, "1", () -> app.cache("books").evict("1"));
    assertRepeated(app, "1", app.cache("books")::clear);
  }

  @Test
  void oldRow_loadedAfterAnEvictionOrClear_leavesRedisAndTheNearCache() {
    try (Instance app =
        start(
            "paddock.caches.books.near-max-entries=10",
            "paddock.caches.books.near-tracking=false",
            "paddock.caches.books.near-time-to-live=1h")) {
      assertEvictionAndClearAreRepeated(app);
    }
  }

  @Tag("ci")
  @Test
  void cluster_repeatsEvictionsAndClears_withBothClients() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      String nodes = "spring.data.redis.cluster.nodes=127.0.0.1:" + cluster.masters().get(0).port();
      for (String client : List.of("lettuce", "jedis")) {
        try (Instance app = start(nodes, CLIENT + client)) {
          assertEvictionAndClearAreRepeated(app);
        }
      }
    }
  }

  @Tag("ci")
  @Test
  void delay_countsFromTheEndOfATransactionOrABeforeInvocationMethod() {
    try (Instance app = start()) {
      Runnable slowUpdate =
          () -> {
            read(app, "1", "old");
            outlastDelay(app);
            assertThat(read(app, "1", "new")).isEqualTo("old");
          };
      for (boolean commits : List.of(true, false)) {
        TRANSACTION.executeWithoutResult(status -> {
          app.library.evict("1");
          // A put keeps the commit itself from evicting the key again.
          app.library.save("1", "old");
          slowUpdate.run();
          if (!commits) {
            status.setRollbackOnly();
          }
        });
        awaitRepair(app, "1");
      }
      app.context.getBean(Editor.class).evictBefore("1", slowUpdate);
      awaitRepair(app, "1");
    }
  }

  @Tag("ci")
  @Test
  void eviction_afterTheCommitOrInAReactiveTransaction_isRepeated() {
    try (Instance app = start()) {
      var deferring = new TransactionAwareCacheDecorator(app.cache("books"));
      assertRepeated(
          app, "1", () -> TRANSACTION.executeWithoutResult(status -> deferring.evict("1")));

      var reactive = TransactionalOperator.create(new ReactiveTransactions());
      Editor editor = app.context.getBean(Editor.class);
      assertRepeated(app, "1", () -> reactive.transactional(editor.evictReactively("1")).block());
    }
  }

  @Tag("ci")
  @Test
  void repeat_stopsALoadThatRunsOnAnotherInstance() {
    try (Instance app = start(PROPERTY + "=1h");
        Instance other = start()) {
      app.cache("books").evictIfPresent("1");
      HeldQuery query = new HeldQuery(() -> "old");
      CompletableFuture<String> load = Library.later(() -> other.library.find("1", query));
      query.awaitRuns(1);

      app.context.close();
      query.release();

      assertThat(load.join()).isEqualTo("old");
      other.awaitIdle();
      assertThat(read(other, "1", "new")).isEqualTo("new");
    }
  }

  @Tag("ci")
  @Test
  void repeat_thatTimesOutOnJedis_isReplayedAfterTheStall() {
    try (Instance app = start(CLIENT + "jedis", "spring.data.redis.timeout=1s");
        EngineLog log = new EngineLog()) {
      TRANSACTION.executeWithoutResult(status -> {
        app.cache("books").evict("1");
        // A put keeps the commit itself from evicting the key again.
        app.library.save("1", "old");
        // Stall after the commit has revoked the leases, so that only the repeat fails.
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                redis.console().command("CLIENT", "PAUSE", "60000", "WRITE");
              }
            });
      });
      log.awaitLine("will be replayed");
      assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(1L);

      redis.console().command("CLIENT", "UNPAUSE");

      eventually(() -> redis.console().command("EXISTS", "books::1").equals(0L));
    }
  }

  @Tag("ci")
  @Test
  void shutdown_repeatsEarly_andRemovesALaterPut_onlyInProtectedCachesWithTheirOwnProperty(
      CapturedOutput output) {
    try (Instance app =
            start(
                CLIENT + "jedis",
                PROPERTY + "=1h",
                "paddock.defaults.evict-again-after=1h",
                "paddock.caches.off.evict-again-after=1h",
                "paddock.caches.off.protection=off");
        EngineLog log = new EngineLog()) {
      for (String cache : List.of("books", "lists", "off")) {
        app.cache(cache).evict("1");
        app.cache(cache).put("1", "put");
      }

      app.context.close();

      assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(0L);
      assertThat(redis.console().command("EXISTS", "lists::1", "off::1")).isEqualTo(2L);
      assertThat(log.lines())
          .filteredOn(line -> line.startsWith("WARNING"))
          .singleElement()
          .asString()
          .contains("Cache books is shutting down, so it repeated 1 evictions before");
      assertThat(output).contains("paddock.defaults.evict-again-after has no effect");
    }
  }

  @Tag("ci")
  @ParameterizedTest
  @CsvSource({
    "CUSTOM_WRITER, its values pass through a custom cache writer or connection factory",
    "COORDINATED, Paddock only coordinates the loads of this cache",
    "OWN_MANAGER, Paddock's own cache manager uses hold-off instead"
  })
  void otherKindOfCache_warnsAtStartup_andRepeatsNothing(
      CacheKind kind, String reason, CapturedOutput output) {
    try (Instance app = kind.start(redis.port(), with(PROPERTY + "=1h"));
        EngineLog log = new EngineLog()) {
      assertThat(output).containsOnlyOnce(PROPERTY + " has no effect: " + reason);
      app.library.evict("1");
      app.context.close();
      assertThat(log.lines()).noneMatch(line -> line.contains("evict-again-after"));
    }
  }

  @Tag("ci")
  @Test
  void clear_withACustomBatchStrategy_warnsAndKeepsWhatThatSpares(CapturedOutput output) {
    BatchStrategy sparesAll = (connection, name, pattern) -> 0;
    var manager =
        Instance.manager(factory ->
            RedisCacheManager.builder(
                    RedisCacheWriter.nonLockingRedisCacheWriter(factory, sparesAll))
                .build());
    redis.console().command("SET", "books::pinned", "kept");
    try (Instance app = new Instance(redis.port(), manager, ADOPTED, PROPERTY + "=" + DELAY)) {
      app.cache("books").invalidate();
      outlastDelay(app);
    }

    assertThat(redis.console().command("EXISTS", "books::pinned")).isEqualTo(1L);
    assertThat(output).contains("cache books is not repeated");
  }

  @Tag("ci")
  @Test
  void protectionSwitchedOff_dropsTheWaitingRepeats() {
    try (Instance app = start(PROPERTY + "=1h")) {
      app.cache("books").evictIfPresent("1");
      app.context.getBean(PaddockSwitch.class).set("books", ProtectionMode.OFF);
      redis.console().command("SET", "books::1", "put");
    }

    assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(1L);
  }

  /** Spring sorts all of a transaction's callbacks around each inner transaction. */
  @Tag("ci")
  @Test
  void furtherEvictionsOfATransaction_registerNoFurtherCallback() {
    try (Instance app = start()) {
      TRANSACTION.executeWithoutResult(status -> {
        app.library.evict("1");
        var callbacks = TransactionSynchronizationManager.getSynchronizations();
        app.library.evict("2");
        assertThat(TransactionSynchronizationManager.getSynchronizations()).isEqualTo(callbacks);
      });
    }
  }

  @Tag("ci")
  @Test
  void cacheAside_warnsAtStartup(CapturedOutput output) {
    Consumer<AnnotationConfigApplicationContext> aside =
        context ->
            context.registerBean(
                CacheAside.class,
                () ->
                    context
                        .getBean(CacheAsideFactory.class)
                        .create("users", context.getBean(StringRedisTemplate.class)));

    new Instance(redis.port(), aside, ADOPTED, "paddock.caches.users.evict-again-after=1s").close();

    assertThat(output).contains("users.evict-again-after has no effect: a cache-aside");
  }

  @Tag("ci")
  @ParameterizedTest
  @ValueSource(strings = {"-1s", "61m"})
  void delay_outOfRange_failsTheStartup(String delay) {
    assertThatThrownBy(() -> start(PROPERTY + "=" + delay).close())
        .hasStackTraceContaining(PROPERTY)
        .hasStackTraceContaining("it must be from 0 to 1 hour");
  }
}
