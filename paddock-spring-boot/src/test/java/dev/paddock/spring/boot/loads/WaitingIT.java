/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/**
 * Tests the default waiting policy, in adopted caches and in Paddock's own. The tests release a
 * held load only after its waiters have returned.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class WaitingIT {
  private static final String NATIVE = "paddock.enabled=true";
  private static final Map<String, Instance> INSTANCES = new ConcurrentHashMap<>();
  private static RedisServerProcess redis;

  private final String id = UUID.randomUUID().toString();

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    INSTANCES.values().forEach(Instance::close);
    INSTANCES.clear();
    redis.close();
  }

  /** Returns a shared instance that has already measured its methods as fast. */
  private static Instance instance(String mode) {
    return INSTANCES.computeIfAbsent(
        mode,
        any -> {
          Instance instance = new Instance(redis.port(), mode).allowHedges();
          for (int i = 0; i < 8; i++) {
            for (Shape shape : Shape.values()) {
              shape.read(instance.library, UUID.randomUUID().toString(), () -> "quick");
            }
          }
          return instance;
        });
  }

  private static void awaitAll(List<? extends CompletableFuture<?>> calls) {
    eventually(() -> calls.stream().allMatch(CompletableFuture::isDone));
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void hungLoad_onEveryKindOfMethod_startsASecondLoadWhoseValueIsStored(String mode) {
    Library library = instance(mode).library;
    HeldQuery hung = new HeldQuery(() -> "late");
    var loads =
        Arrays.stream(Shape.values())
            .map(shape -> later(() -> shape.read(library, id + shape, hung)))
            .toList();
    hung.awaitRuns(loads.size());

    var waiters =
        Arrays.stream(Shape.values())
            .map(shape -> later(() -> shape.read(library, id + shape, () -> "hedged")))
            .toList();
    awaitAll(waiters);

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("hedged");
    for (Shape shape : Shape.values()) {
      assertThat(shape.read(library, id + shape, () -> "uncached")).isEqualTo("hedged");
    }
    hung.release();
    assertThat(loads).extracting(CompletableFuture::join).containsOnly("late");
    assertThat(library.find(id + Shape.PLAIN, () -> "uncached")).isEqualTo("hedged");
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  @Tag("ci")
  void waiterHoldingAMonitorThatTheLoaderNeeds_doesNotDeadlock(String mode) {
    Instance instance = instance(mode);
    Object monitor = new Object();
    AtomicInteger entered = new AtomicInteger();
    Library.Query query =
        () -> {
          entered.incrementAndGet();
          synchronized (monitor) {
            return "Tides";
          }
        };
    List<CompletableFuture<String>> calls = new ArrayList<>();
    var holder =
        later(() -> {
          synchronized (monitor) {
            for (int i = 0; i < 40; i++) {
              calls.add(later(() -> instance.library.find(id, query)));
            }
            eventually(() -> entered.get() > 0);
            for (int i = 0; i < 40; i++) {
              calls.add(later(() -> instance.library.find(id, query)));
            }
            return instance.library.find(id, query);
          }
        });

    eventually(holder::isDone);

    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
  }

  @Test
  void hungLoad_aWaiterInAReadOnlyTransactionIsChosenToRunTheSecondLoad() {
    Instance instance = instance(Instance.ADOPTED);
    HeldQuery needsConnection = new HeldQuery(() -> "starved");
    List<CompletableFuture<String>> calls = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      calls.add(later(() -> instance.library.find(id, needsConnection)));
    }
    eventually(() -> needsConnection.runs() > 0);

    var connected =
        later(() ->
            FleetScenarios.inReadOnlyTransaction(() -> instance.library.find(id, () -> "own")));
    eventually(connected::isDone);

    assertThat(connected.join()).isEqualTo("own");
    eventually(
        () -> calls.stream().filter(call -> !call.isDone()).count() == needsConnection.runs());
    needsConnection.release();
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  @Tag("ci")
  void nestedCallOnAnotherThread_doesNotDeadlock_andTheOuterResultIsStored(String mode) {
    Library library = instance(mode).library;

    var outer = library.future(id, () -> library.find(id, () -> "inner") + " outer");
    eventually(outer::isDone);
    if (mode.equals(Instance.ADOPTED)) {
      // The cache holds the inner call's result until the outer call's background fill replaces it.
      instance(mode).awaitIdle();
    }

    assertThat(library.find(id, () -> "uncached")).isEqualTo("inner outer");
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void cancelledMono_keepsLoadingForItsWaiters(String mode) {
    // Use a new instance, because the shared one allows hedged loads.
    try (Instance instance = new Instance(redis.port(), mode)) {
      CompletableFuture<String> source = new CompletableFuture<>();
      AtomicBoolean started = new AtomicBoolean();
      var first =
          instance
              .library
              .mono(id, () -> Mono.fromFuture(source).doOnSubscribe(any -> started.set(true)))
              .subscribe();
      eventually(started::get);
      var waiter = instance.library.mono(id, () -> Mono.just("second")).toFuture();
      Instance.awaitWaiters(1, instance);

      first.dispose();
      source.complete("first");

      assertThat(waiter.join()).isEqualTo("first");
    }
  }

  @Test
  void cancelledMono_thatNobodyAwaits_isCancelledAtItsSource() {
    CompletableFuture<String> source = new CompletableFuture<>();
    AtomicBoolean started = new AtomicBoolean();
    var only =
        instance(Instance.ADOPTED)
            .library
            .mono(id, () -> Mono.fromFuture(source).doOnSubscribe(any -> started.set(true)))
            .subscribe();
    eventually(started::get);

    only.dispose();

    eventually(source::isCancelled);
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void keyWhoseResultsAreNeverCached_callersStopWaitingUntilAResultIsStored(String mode) {
    Instance instance = instance(mode);
    // Each call passes a different query argument, so callers never share an uncached result.
    assertThat(isBypassed(instance)).isFalse();
    eventually(() -> isBypassed(instance));

    assertThat(instance.library.unless(id, () -> "final")).isEqualTo("final");
    instance.awaitIdle();
    assertThat(instance.library.unless(id, () -> "uncached")).isEqualTo("final");
    instance.cache("books").evictIfPresent(id);

    assertThat(isBypassed(instance)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void keyWhoseLoadsKeepFailing_callersStopWaitingForEachOther(String mode) {
    Instance instance = instance(mode);
    HeldQuery failing =
        new HeldQuery(() -> {
          throw new IllegalStateException("down");
        });
    try {
      // Repeat until a caller bypasses the wait. Until then, each caller waits for a load that then
      // fails.
      eventually(() -> {
        int waits = instance.waits();
        int runs = failing.runs();
        var _ = later(() -> instance.library.find(id, failing));
        eventually(() -> instance.waits() > waits || failing.runs() > runs);
        if (instance.waits() == waits) {
          return runs > 0;
        }
        failing.releaseOne();
        eventually(() -> failing.runs() > runs);
        return false;
      });
    } finally {
      failing.release();
    }
  }

  /** Whether two more callers run their methods without starting to wait. */
  private boolean isBypassed(Instance instance) {
    HeldQuery held = new HeldQuery(() -> "draft");
    var load = later(() -> instance.library.unless(id, held));
    held.awaitRuns(1);
    int waits = instance.waits();
    var second = later(() -> instance.library.unless(id, () -> "draft"));
    var third = later(() -> instance.library.unless(id, () -> "draft"));
    eventually(() -> (second.isDone() && third.isDone()) || instance.waits() >= waits + 2);
    boolean bypassed = instance.waits() == waits;
    held.release();
    awaitAll(List.of(load, second, third));
    return bypassed;
  }
}
