/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.TooManyLoadsException;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisServerProcess;
import java.lang.StackWalker.Option;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.data.redis.cache.RedisCacheManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests cached calls that are nested more deeply than Paddock protects on one thread. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DeepNestingIT {
  private static final int PROTECTED_LEVELS = 24;

  private interface Reader extends BiFunction<String, Query, String> {}

  public static class Chain {
    @Cacheable(cacheNames = "books", key = "#p0")
    public CompletableFuture<String> future(String id, Supplier<CompletableFuture<String>> body) {
      return body.get();
    }
  }

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final HeldQuery held = new HeldQuery(() -> "held");

  @AfterEach
  void stop() {
    held.release();
    redis.close();
  }

  private Instance start(CacheKind kind, String... properties) {
    return kind.start(redis.port(), context -> TestPropertyValues.of(properties).applyTo(context));
  }

  private static Map<String, Reader> readers(Instance app) {
    Map<String, Reader> readers = new LinkedHashMap<>();
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC, Shape.TWO_CACHES, Shape.OPTIONAL)) {
      readers.put(shape.name(), (id, query) -> shape.read(app.library, id, query));
    }
    readers.put("by hand", (id, query) -> app.cache("books").get(id, query::get));
    return readers;
  }

  private static Map<String, Reader> readers(Instance app, CacheKind kind) {
    Map<String, Reader> readers = readers(app);
    if (kind == CacheKind.LETTUCE) {
      var aside = Templates.aside(app, Templates.plain(app));
      readers.put("aside", (id, query) -> aside.get(id, query::get));
    }
    return readers;
  }

  private static String nested(int levels, Reader reader, Query innermost) {
    return levels == 0
        ? innermost.get()
        : reader.apply(UUID.randomUUID().toString(), () -> nested(levels - 1, reader, innermost));
  }

  private static String deep(Reader reader, Query query) {
    return nested(PROTECTED_LEVELS, reader, query);
  }

  private static long frames() {
    return StackWalker.getInstance(Option.SHOW_HIDDEN_FRAMES).walk(Stream::count);
  }

  private static long framesOfADeepCall(Reader reader) {
    List<Long> frames = new ArrayList<>();
    Query count = () -> String.valueOf(frames.add(frames()));
    deep(reader, () -> count.get() + nested(1, reader, count));
    return frames.get(1) - frames.get(0);
  }

  @ParameterizedTest
  @EnumSource
  void deeplyNestedCall_takesLittleMoreStackThanWithoutPaddock(CacheKind kind) {
    try (Instance app = start(kind);
        Instance plain =
            start(
                kind,
                // Without Paddock, each level of a sync method holds a connection.
                "spring.data.redis.jedis.pool.max-active=64",
                Instance.WITHOUT_PADDOCK,
                "spring.cache.type=redis",
                "spring.data.redis.database=1")) {
      Map<String, Reader> controls = readers(plain);
      Map<String, Reader> readers = readers(app, kind);
      if (kind == CacheKind.COORDINATED) {
        // Skip direct calls: Paddock passes them on to a coordinated cache, and sees no load.
        readers.remove("by hand");
      }
      readers.forEach((name, reader) -> {
        // Plain Spring has no cache-aside, so use an annotated method, which needs more stack.
        Reader control = controls.getOrDefault(name, plain.library::find);
        // Warm up, because the JVM's first reflective calls of a method have a different depth.
        framesOfADeepCall(control);
        assertThat(framesOfADeepCall(reader))
            .as(name)
            .isLessThanOrEqualTo(framesOfADeepCall(control) + 8);
      });
    }
  }

  private static CompletableFuture<String> future(Chain chain, int levels) {
    return chain.future(
        "future" + levels,
        () -> levels == 0 ? completedFuture("") : future(chain, levels - 1).thenApply("+"::concat));
  }

  private static Mono<String> mono(Library library, int levels) {
    return library.mono(
        "mono" + levels,
        () -> levels == 0 ? Mono.just("") : mono(library, levels - 1).map("+"::concat));
  }

  private static Flux<String> flux(Library library, int levels) {
    return library.flux(
        "flux" + levels,
        Flux.defer(() -> levels == 0 ? Flux.just("") : flux(library, levels - 1).map("+"::concat)));
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "OWN_MANAGER"})
  void longChainOfAsynchronousCalls_completes(CacheKind kind) {
    try (Instance app = kind.start(redis.port(), context -> context.register(Chain.class))) {
      assertThat(future(app.context.getBean(Chain.class), 1000).join()).hasSize(1000);
      assertThat(mono(app.library, 600).block()).hasSize(600);
      assertThat(flux(app.library, 250).blockLast()).hasSize(250);
    }
  }

  @ParameterizedTest
  @EnumSource
  void deeplyNestedCall_isCached_exceptResultsExcludedByUnless(CacheKind kind) {
    try (Instance app = start(kind)) {
      readers(app, kind)
          .forEach((name, reader) -> {
            assertThat(deep(reader, () -> reader.apply(name, () -> "Tides"))).isEqualTo("Tides");
            eventually(() ->
                name.equals("aside")
                    ? Templates.plain(app).hasKey(name)
                    : app.cache("books").get(name) != null);
            assertThat(deep(reader, () -> reader.apply(name, () -> "uncached")))
                .as(name)
                .isEqualTo("Tides");
          });

      deep(app.library::find, () -> app.library.unless("1", () -> "draft"));
      assertThat(app.library.unless("1", () -> "final")).isEqualTo("final");
    }
  }

  @ParameterizedTest
  @EnumSource
  void deeplyNestedCall_doesNotWaitForAnotherCallersLoad(CacheKind kind) {
    try (Instance app = start(kind)) {
      var other = later(() -> app.library.find("1", held));
      held.awaitRuns(1);

      assertThat(deep(app.library::find, () -> app.library.find("1", () -> "own")))
          .isEqualTo("own");

      held.release();
      assertThat(other.join()).isEqualTo("held");
    }
  }

  @ParameterizedTest
  @EnumSource
  void deeplyNestedCall_forAnOuterLoadsKey_letsTheOuterLoadStoreTheValue(CacheKind kind) {
    try (Instance app = start(kind)) {
      readers(app, kind)
          .forEach((name, reader) -> {
            Query outer = () -> "outer " + deep(reader, () -> reader.apply(name, () -> "inner"));
            assertThat(reader.apply(name, outer)).isEqualTo("outer inner");
            app.awaitIdle();
            assertThat(reader.apply(name, () -> "uncached")).as(name).isEqualTo("outer inner");
          });
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"JEDIS", "CUSTOM_WRITER", "COORDINATED", "OWN_MANAGER"})
  void deepCall_afterItsTransactionsEviction_leavesNoValueAfterARollback(CacheKind kind) {
    try (Instance app = start(kind)) {
      Query rolledBack =
          () ->
              TRANSACTION.execute(status -> {
                status.setRollbackOnly();
                app.library.evict("1");
                return app.library.find("1", () -> "uncommitted");
              });

      assertThat(deep(app.library::find, rolledBack)).isEqualTo("uncommitted");

      app.awaitIdle();
      assertThat(app.library.find("1", () -> "committed")).isEqualTo("committed");
    }
  }

  @Test
  void deepSyncCall_onATransactionAwareCache_storesBeforeTheCommit_asInPlainSpring() {
    var aware =
        Instance.manager(factory -> RedisCacheManager.builder(factory).transactionAware().build());
    try (Instance app = new Instance(redis.port(), aware)) {
      Query readTwice =
          () ->
              TRANSACTION.execute(_ -> {
                app.library.sync("1", () -> "first");
                app.awaitWrites();
                return app.library.sync("1", () -> "second");
              });

      assertThat(deep(app.library::find, readTwice)).isEqualTo("first");
    }
  }

  @Test
  void deepCacheAside_afterItsTransactionsDelete_leavesNoValueAfterARollback() {
    try (Instance app = start(CacheKind.LETTUCE)) {
      var aside = Templates.aside(app, Templates.plain(app));
      Query rolledBack =
          () ->
              TRANSACTION.execute(status -> {
                status.setRollbackOnly();
                aside.delete("1");
                return aside.get("1", () -> "uncommitted");
              });

      assertThat(deep(app.library::find, rolledBack)).isEqualTo("uncommitted");

      app.awaitIdle();
      assertThat(aside.get("1", () -> "committed")).isEqualTo("committed");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "COORDINATED", "OWN_MANAGER"})
  void deeplyNestedCall_needsALoadPermit_unlessAnOuterLoadHoldsOne(CacheKind kind) {
    try (Instance app =
        start(
            kind,
            "paddock.load-limits.db.permits=1",
            "paddock.load-limits.db.lease-time=1m",
            "paddock.caches.books.load-limit=db",
            "paddock.caches.books.max-queued-loads=0")) {
      Reader unlimited = (id, query) -> app.library.list(id, query).get(0);
      long frames = framesOfADeepCall(app.library::find);
      assertThat(frames).isLessThanOrEqualTo(framesOfADeepCall(unlimited));
      app.awaitIdle();
      var holder = later(() -> app.library.find("holder", held));
      held.awaitRuns(1);

      for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
        assertThatThrownBy(() -> deep(unlimited, () -> shape.read(app.library, "1", () -> "ran")))
            .isInstanceOf(TooManyLoadsException.class);
      }

      held.release();
      holder.join();
    }
  }
}
