/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Tests {@code coordinate=true} across two instances. Each subclass supplies a shared cache. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class CoordinatedCacheTck {
  static final String COORDINATE = "paddock.defaults.coordinate=true";

  private RedisServerProcess redis;
  private Instance here;
  private Instance there;

  abstract Consumer<AnnotationConfigApplicationContext> beans(int port);

  @BeforeAll
  void start() {
    redis = RedisServerProcess.start();
    here = new Instance(redis.port(), beans(redis.port()), COORDINATE);
    there = new Instance(redis.port(), beans(redis.port()), COORDINATE);
  }

  @AfterEach
  void forgetClears() {
    here.awaitIdle();
    there.expireMarks();
  }

  @AfterAll
  void stop() {
    here.close();
    there.close();
    redis.close();
  }

  private static String newId() {
    return UUID.randomUUID().toString();
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC", "UNLESS", "TWO_CACHES", "GROUP", "RESOLVED", "OPTIONAL"})
  void concurrentCallersInTwoInstances_loadOnce(Shape shape) {
    Instance.assertHerdLoadsOnce(shape, here, there);
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC"})
  void methodReturningNull_runsOnce_andCallersInBothInstancesGetNull(Shape shape) {
    String id = newId();
    HeldQuery query = new HeldQuery(() -> null);
    var calls = Instance.herd(6, query, library -> shape.read(library, id, query), here, there);
    query.release();

    assertThat(calls).extracting(CompletableFuture::join).containsOnlyNulls();
    assertThat(query.runs()).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC"})
  void failedLoad_keepsItsException_andAWaiterTakesOver(Shape shape) {
    String id = newId();
    RuntimeException failure = new IllegalStateException("no database");
    HeldQuery failing =
        new HeldQuery(() -> {
          throw failure;
        });
    var first = later(() -> shape.read(here.library, id, failing));
    failing.awaitRuns(1);
    var second = later(() -> shape.read(there.library, id, () -> "Tides"));
    Instance.awaitWaiters(1, there);
    failing.release();

    assertThatThrownBy(first::join).cause().isSameAs(failure);
    assertThat(second.join()).isEqualTo("Tides");
  }

  enum Change {
    EVICT((instance, id) -> instance.library.evict(id)),
    EVICT_ALL((instance, id) -> instance.library.evictAll()),
    PUT((instance, id) -> instance.library.save(id, "new")),
    EVICT_BY_HAND((instance, id) -> instance.cache("books").evict(id)),
    CLEAR_BY_HAND((instance, id) -> instance.cache("books").clear()),
    PUT_BY_HAND((instance, id) -> instance.cache("books").put(id, "new"));

    @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
    final BiConsumer<Instance, String> action;

    Change(BiConsumer<Instance, String> action) {
      this.action = action;
    }
  }

  @ParameterizedTest
  @EnumSource
  void evictClearOrPut_duringALoad_keepsTheLoadedOldValueOutOfTheCache(Change change) {
    for (Instance changing : List.of(here, there)) {
      for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
        String id = newId();
        HeldQuery old = new HeldQuery(() -> "old");
        var load = later(() -> shape.read(here.library, id, old));
        old.awaitRuns(1);

        change.action.accept(changing, id);
        old.release();

        assertThat(load.join()).isEqualTo("old");
        assertThat(shape.read(here.library, id, () -> "new")).as("%s", shape).isEqualTo("new");
        assertThat(shape.read(there.library, id, () -> "new")).as("%s", shape).isEqualTo("new");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"EVICT", "EVICT_ALL", "EVICT_BY_HAND"})
  void caller_afterAnEviction_doesNotWaitForAnEarlierLoad(Change change) {
    String id = newId();
    HeldQuery old = new HeldQuery(() -> "old");
    var load = later(() -> here.library.find(id, old));
    old.awaitRuns(1);

    change.action.accept(there, id);

    assertThat(there.library.find(id, () -> "new")).isEqualTo("new");
    old.release();
    assertThat(load.join()).isEqualTo("old");
  }
}
