/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisServerProcess;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A released process and one of this version adopt the same Spring cache, in either role. */
@Tag("full")
@ParameterizedClass(name = "{0} method, release goes first: {1}")
@MethodSource("methodsAndRoles")
final class AdoptedRollingUpgradeIT {
  private static RedisServerProcess redis;
  private static AdoptedApplication current;
  private static ReleasedProcess<AdoptedOperations> released;

  enum Removal {
    EVICT,
    CLEAR
  }

  private final String method;
  private final AdoptedOperations first;
  private final AdoptedOperations second;
  private final AdoptedKeys keys = new AdoptedKeys(redis.console());
  private final String key = UUID.randomUUID().toString();
  private final String redisKey = "products::" + key;

  AdoptedRollingUpgradeIT(String method, boolean releaseFirst) {
    this.method = method;
    first = releaseFirst ? released.operations() : current;
    second = releaseFirst ? current : released.operations();
  }

  static Stream<Arguments> methodsAndRoles() {
    return Stream.of("blocking", "sync", "future", "syncFuture")
        .flatMap(method -> Stream.of(Arguments.of(method, true), Arguments.of(method, false)));
  }

  @BeforeAll
  static void start() throws Exception {
    redis = RedisServerProcess.start();
    current = new AdoptedApplication(AdoptedApplication.on(redis.uri()));
    released = new ReleasedProcess<>(Release.SECOND, AdoptedOperations.class, redis.uri());
  }

  @AfterAll
  static void stop() {
    if (released != null) {
      released.close();
    }
    current.close();
    redis.close();
  }

  @ParameterizedTest
  @EnumSource
  void valuesAndRemovals_areShared(Removal removal) {
    first.get(method, key, "first");
    keys.awaitValue(redisKey, "first");
    assertThat(second.get(method, key, "second")).isEqualTo("first");

    remove(removal);
    await().atMost(TIMEOUT).until(() -> keys.value(redisKey) == null);
    assertThat(first.get(method, key, "reloaded")).isEqualTo("reloaded");
  }

  @Test
  void miss_waitsForTheOtherVersionsLoad() {
    first.startLoad(method, key);
    CompletableFuture<String> waiter = waitInSecond();
    assertThat(first.finishLoad("first")).isEqualTo("first");
    assertThat(waiter.join()).isEqualTo("first");
    keys.awaitValue(redisKey, "first");
  }

  @Test
  void failedLoad_isTakenOverByTheOtherVersion() {
    first.startLoad(method, key);
    CompletableFuture<String> waiter = waitInSecond();
    first.failLoad();
    assertThat(waiter.join()).isEqualTo("second");
    assertThat(first.get(method, key, "third")).isEqualTo("second");
  }

  @ParameterizedTest
  @EnumSource
  void removal_rejectsTheOtherVersionsFill(Removal removal) {
    first.startLoad(method, key);
    awaitFence(() -> remove(removal));
    assertThat(first.finishLoad("outdated")).isEqualTo("outdated");
    assertBothRead("reloaded");
  }

  @ParameterizedTest
  @EnumSource
  void removal_startsANewLoadThatTheEarlierOneCannotFill(Removal removal) {
    first.startLoad(method, key);
    awaitFence(() -> remove(removal));
    second.startLoad(method, key);
    first.finishLoad("outdated");
    assertThat(second.finishLoad("reloaded")).isEqualTo("reloaded");
    assertBothRead("reloaded");
  }

  @Test
  void put_outlastsTheOtherVersionsLoad() {
    first.startLoad(method, key);
    second.put(key, "put");
    keys.awaitValue(redisKey, "put");
    first.finishLoad("outdated");
    assertThat(first.get(method, key, "reloaded")).isEqualTo("put");
    assertThat(second.get(method, key, "reloaded")).isEqualTo("put");
  }

  private void remove(Removal removal) {
    switch (removal) {
      case EVICT -> second.evict(key);
      case CLEAR -> second.clear();
    }
  }

  /** Spring Boot 4 evicts in the background, so a removal may return before it takes effect. */
  private void awaitFence(Runnable removal) {
    String lease = keys.leaseRecord(redisKey);
    assertThat(lease).as("the running load's lease record").isNotEmpty();
    removal.run();
    await("the end of the lease")
        .atMost(TIMEOUT)
        .until(() -> !keys.leaseRecord(redisKey).equals(lease));
  }

  private CompletableFuture<String> waitInSecond() {
    var waiter = CompletableFuture.supplyAsync(() -> second.get(method, key, "second"));
    await().atMost(TIMEOUT).until(() -> waiter.isDone() || keys.isAwaited(redisKey));
    assertThat(waiter).isNotDone();
    return waiter;
  }

  /** Both calls load the value on a miss, so only a stored, older value can fail this. */
  private void assertBothRead(String value) {
    assertThat(first.get(method, key, value)).isEqualTo(value);
    assertThat(second.get(method, key, value)).isEqualTo(value);
  }
}
