/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.FillTimeoutException;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.context.ContextRegistry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.core.task.TaskDecorator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests the guarantees for annotated methods, in adopted caches and in Paddock's own. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ProtectedMethodsIT {
  private static final Map<String, Instance[]> FLEETS = new ConcurrentHashMap<>();
  private static RedisServerProcess redis;

  private final String id = UUID.randomUUID().toString();

  enum Mode {
    ADOPTED,
    NATIVE;

    Instance start(String property) {
      return new Instance(
          redis.port(), this == ADOPTED ? Instance.ADOPTED : "paddock.enabled=true", property);
    }

    Instance[] fleet() {
      return FLEETS.computeIfAbsent(
          name(), name -> new Instance[] {start("instance=1"), start("instance=2")});
    }

    Instance first() {
      return fleet()[0];
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    FLEETS.values().stream().flatMap(Arrays::stream).forEach(Instance::close);
    FLEETS.clear();
    redis.close();
  }

  private static String fail() {
    throw new IllegalStateException("no such book");
  }

  @ParameterizedTest
  @EnumSource
  void concurrentCallers_onEveryKindOfCacheableMethod_loadOnce(Mode mode) {
    for (Shape shape : Shape.values()) {
      Instance.assertHerdLoadsOnce(shape, mode.fleet());
    }
  }

  @ParameterizedTest
  @EnumSource
  void eviction_duringALoadInAnotherInstance_discardsTheLoadedValue(Mode mode) {
    for (Shape shape : Shape.values()) {
      HeldQuery query = new HeldQuery(() -> "old");
      var load = later(() -> shape.read(mode.first().library, id + shape, query));
      query.awaitRuns(1);
      for (String cache : List.of("books", "shelf:top", "lists")) {
        mode.fleet()[1].cache(cache).evictIfPresent(id + shape);
      }
      query.release();
      assertThat(load.join()).isEqualTo("old");
      assertThat(shape.read(mode.first().library, id + shape, () -> "new"))
          .as("%s", shape)
          .isEqualTo("new");
    }
  }

  @ParameterizedTest
  @EnumSource
  void call_afterAnEviction_doesNotWaitForTheOldLoad(Mode mode) {
    Library library = mode.first().library;
    HeldQuery query = new HeldQuery(() -> "old");
    var load = later(() -> library.find(id, query));
    query.awaitRuns(1);
    mode.first().cache("books").evictIfPresent(id);
    var next = later(() -> library.find(id, () -> "new"));
    Instance.eventually(next::isDone);
    query.release();
    assertThat(load.join()).isEqualTo("old");
    assertThat(library.find(id, () -> "uncached")).isEqualTo("new");
  }

  /** Lets a second load start while the other callers wait, and then lets all loads end. */
  private static <T> List<CompletableFuture<T>> twoRounds(
      Mode mode, HeldQuery query, Function<Library, T> call) {
    var first = later(() -> call.apply(mode.first().library));
    query.awaitRuns(1);
    List<CompletableFuture<T>> calls = new ArrayList<>(List.of(first));
    for (int i = 0; i < 5; i++) {
      calls.add(later(() -> call.apply(mode.first().library)));
    }
    Instance.awaitWaiters(5, mode.first());
    int waits = mode.first().waits();
    query.releaseOne();
    query.awaitRuns(2);
    Instance.eventually(() -> mode.first().waits() >= waits + 4);
    Instance.awaitWaiters(4, mode.first());
    query.release();
    return calls;
  }

  @ParameterizedTest
  @EnumSource
  void resultExcludedByUnless_makesAllWaitersRunTheirOwnMethod(Mode mode) {
    HeldQuery query = new HeldQuery(() -> "draft");
    var calls = Instance.herd(6, query, library -> library.list(id, query).remove(0), mode.fleet());

    query.releaseOne();
    query.awaitRuns(6);
    query.release();

    assertThat(calls).extracting(CompletableFuture::join).containsOnly("draft");
    assertThat(mode.first().cache("lists").get(id)).isNull();
  }

  @ParameterizedTest
  @EnumSource
  void twoFailedLoadsInARow_remainingWaitersEachRunTheMethod_andLaterCallsLoadAgain(Mode mode) {
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC, Shape.FUTURE)) {
      HeldQuery query = new HeldQuery(ProtectedMethodsIT::fail);
      for (var call : twoRounds(mode, query, library -> shape.read(library, id + shape, query))) {
        assertThatThrownBy(call::join)
            .cause()
            .isInstanceOf(IllegalStateException.class)
            .hasMessage("no such book");
      }
      assertThat(query.runs()).as("%s", shape).isEqualTo(6);
      assertThat(shape.read(mode.fleet()[1].library, id + shape, () -> "Tides")).isEqualTo("Tides");
    }
  }

  @ParameterizedTest
  @EnumSource
  void failure_ofOneCaller_doesNotReachItsWaiters(Mode mode) {
    AtomicBoolean first = new AtomicBoolean(true);
    HeldQuery query = new HeldQuery(() -> first.getAndSet(false) ? fail() : "Tides");
    assertThat(twoRounds(mode, query, library -> library.find(id, query)).subList(1, 6))
        .extracting(CompletableFuture::join)
        .containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void loadThrowingSecurityException_everyWaiterRunsTheMethodItself(Mode mode) {
    HeldQuery query =
        new HeldQuery(() -> {
          throw new SecurityException();
        });
    for (var call : twoRounds(mode, query, library -> library.find(id, query))) {
      assertThatThrownBy(call::join).hasCauseInstanceOf(SecurityException.class);
    }
    assertThat(query.runs()).isEqualTo(6);
  }

  @ParameterizedTest
  @EnumSource
  void nullExcludedByUnless_fromAnOlderLoad_doesNotHideANewRow(Mode mode) {
    AtomicBoolean first = new AtomicBoolean(true);
    HeldQuery query = new HeldQuery(() -> first.getAndSet(false) ? null : "Tides");
    var calls = Instance.herd(6, query, library -> library.unless(id, query), mode.first());
    query.releaseOne();
    query.awaitRuns(6);
    query.release();

    assertThat(calls)
        .extracting(CompletableFuture::join)
        .containsOnlyOnce((String) null)
        .contains("Tides");
    mode.first().awaitIdle();
    assertThat(mode.first().library.unless(id, () -> "uncached")).isEqualTo("Tides");
  }

  @ParameterizedTest
  @EnumSource
  void nestedCall_forTheSameKey_runsWithoutWaitingForItself(Mode mode) {
    Library library = mode.first().library;
    var blocking = later(() -> library.find(id, () -> library.sync(id, () -> "inner") + " outer"));
    var reactive =
        library
            .mono(
                id + 1,
                () ->
                    Mono.just(1)
                        .publishOn(Schedulers.parallel())
                        .flatMap(any -> library.mono(id + 1, () -> Mono.just("inner"))))
            .toFuture();
    Instance.eventually(() -> blocking.isDone() && reactive.isDone());
    assertThat(library.find(id, () -> "uncached")).isEqualTo("inner outer");
    assertThat(library.find(id + 1, () -> "uncached")).isEqualTo("inner");
  }

  @ParameterizedTest
  @EnumSource
  void configuredMaxWait_timesOutAWaiter_andConfiguredBackoffRethrowsWithoutReloading(Mode mode) {
    try (Instance impatient = mode.start("paddock.defaults.max-wait=10ms");
        Instance cautious = mode.start("paddock.defaults.cool-down=1h")) {
      HeldQuery query = new HeldQuery(ProtectedMethodsIT::fail);
      var load = later(() -> cautious.library.find(id, query));
      query.awaitRuns(1);
      assertThatThrownBy(() -> impatient.library.find(id, query))
          .isInstanceOf(FillTimeoutException.class);
      query.release();
      assertThatThrownBy(load::join).hasCauseInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> cautious.library.find(id, query)).hasMessage("no such book");
      assertThat(query.runs()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @EnumSource
  void asynchronousMethod_getsThreadLocalsThatMicrometerPropagates(Mode mode) {
    ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", Library.TENANT);
    try {
      Library.TENANT.set("north");
      assertThat(mode.first().library.mono(id, () -> Mono.just(Library.TENANT.get())).block())
          .isEqualTo("north");
    } finally {
      ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    }
  }

  @SuppressWarnings("unchecked")
  private void makeStale(Instance instance) {
    instance.library.unless(id, () -> "stale");
    ((dev.paddock.Cache<Object, Object>) instance.cache("books").getNativeCache()).expire(id);
  }

  @Test
  void refresh_runsOnTheThreadOfOneCaller_whileOthersGetTheStaleValue() {
    try (Instance instance = Mode.NATIVE.start("paddock.defaults.serve-stale-for=1h")) {
      makeStale(instance);
      HeldQuery query = new HeldQuery(Library.TENANT::get);
      var winner =
          later(() -> {
            Library.TENANT.set("north");
            return instance.library.unless(id, query);
          });
      query.awaitRuns(1);
      assertThat(instance.library.unless(id, query)).isEqualTo("stale");
      query.release();
      assertThat(winner.join()).isEqualTo("north");
      assertThat(instance.library.unless(id, query)).isEqualTo("north");
    }
  }

  @Test
  void asyncMethod_whoseTaskDecoratorThrows_failsAndStoresNothing() {
    RuntimeException failure = new IllegalStateException("no tenant was set");
    TaskDecorator decorator =
        task ->
            () -> {
              throw failure;
            };
    try (Instance instance =
        new Instance(
            redis.port(), context -> context.registerBean(TaskDecorator.class, () -> decorator))) {
      // The test subscribes on another thread, so Paddock runs the load on its executor, which
      // applies the decorator.
      Mono<String> call = instance.library.mono(id, () -> Mono.just(Library.TENANT.get()));

      assertThatThrownBy(Library.later(call::block)::join).hasRootCause(failure);
      assertThat(instance.cache("books").get(id)).isNull();
    }
  }

  @Test
  void backgroundRefresh_getsItsContextFromTheTaskDecorator() {
    TaskDecorator decorator =
        task -> {
          String tenant = Library.TENANT.get();
          return () -> {
            Library.TENANT.set(tenant);
            task.run();
            Library.TENANT.remove();
          };
        };
    try (Instance instance =
        new Instance(
            redis.port(),
            context -> context.registerBean(TaskDecorator.class, () -> decorator),
            "paddock.defaults.serve-stale-for=1h",
            "paddock.defaults.background-refresh=true")) {
      Library.TENANT.set("north");
      makeStale(instance);
      assertThat(instance.library.unless(id, Library.TENANT::get)).isEqualTo("stale");
      Instance.eventually(() -> instance.cache("books").get(id) != null);
      assertThat(instance.cache("books").get(id, String.class)).isEqualTo("north");
    }
  }
}
