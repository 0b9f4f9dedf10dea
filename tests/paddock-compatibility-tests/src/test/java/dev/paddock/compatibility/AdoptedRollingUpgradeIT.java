/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the last release and this version on the same cached values. Each test runs again with the
 * two swapped.
 */
@ParameterizedClass(name = "{0}, {1} method, release goes first: {2}")
@MethodSource("arguments")
final class AdoptedRollingUpgradeIT {
  @AutoClose private static MixedFleet fleet;

  enum Removal {
    EVICT,
    CLEAR
  }

  private final Front front;
  private final String method;
  private final AdoptedOperations first;
  private final AdoptedOperations second;
  private final AdoptedKeys keys;
  private final String key = UUID.randomUUID().toString();
  private final String redisKey = "products::" + key;

  AdoptedRollingUpgradeIT(Front front, String method, boolean releaseFirst) {
    this.front = front;
    this.method = method;
    fleet.redis.console().command("FLUSHALL");
    keys = new AdoptedKeys(fleet.redis.console());
    first = fleet.process(releaseFirst);
    second = fleet.process(!releaseFirst);
  }

  /** Leaves all fronts but the usual one to the full tier, because each starts another JVM. */
  static Stream<Arguments> arguments() {
    boolean ci = "ci".equals(System.getProperty("paddock.tier"));
    Stream.Builder<Arguments> all = Stream.builder();
    for (Front front : ci ? List.of(Front.ADOPTED) : List.of(Front.values())) {
      for (String method : front.methods()) {
        all.add(Arguments.of(front, method, true));
        all.add(Arguments.of(front, method, false));
      }
    }
    return all.build();
  }

  /** Starts the processes once for each front. */
  @BeforeParameterizedClassInvocation
  static void start(Front front) throws Exception {
    if (fleet != null && fleet.front != front) {
      fleet.close();
      fleet = null;
    }
    if (fleet == null) {
      fleet = new MixedFleet(front);
    }
  }

  @ParameterizedTest
  @EnumSource
  void cachedValuesAndTheirRemoval_areVisibleBetweenOldAndNewVersions(Removal removal) {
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
  void removal_discardsTheOtherVersionsInFlightLoad(Removal removal) {
    first.startLoad(method, key);
    awaitFence(() -> remove(removal));
    assertThat(first.finishLoad("outdated")).isEqualTo("outdated");
    assertBothRead("reloaded");
  }

  @ParameterizedTest
  @EnumSource
  void removal_startsANewLoad_whoseValueTheEarlierLoadCannotOverwrite(Removal removal) {
    first.startLoad(method, key);
    awaitFence(() -> remove(removal));
    second.startLoad(method, key);
    first.finishLoad("outdated");
    assertThat(second.finishLoad("reloaded")).isEqualTo("reloaded");
    assertBothRead("reloaded");
  }

  @Test
  void put_isNotOverwrittenByTheOtherVersionsLoad() {
    first.startLoad(method, key);
    second.put(key, "put");
    keys.awaitValue(redisKey, "put");
    first.finishLoad("outdated");
    // If Paddock does not write the values itself, the outdated value overwrites the put and is
    // then evicted. The next read then reloads.
    String expected = front.isDirect() ? "put" : "(put|reloaded)";
    assertThat(first.get(method, key, "reloaded")).matches(expected);
    assertThat(second.get(method, key, "reloaded")).matches(expected);
  }

  @Test
  void loadAfterAnExternalDelete_isRepeatedByTheOtherVersionsWaiterIfThereIsAReceipt() {
    first.get(method, key, "stored");
    keys.awaitValue(redisKey, "stored");
    await().atMost(TIMEOUT).until(() -> keys.leaseRecords().stream().allMatch("0"::equals));
    keys.redis().command("DEL", redisKey);
    first.startLoad(method, key);
    CompletableFuture<String> waiter = waitInSecond();

    first.finishLoad("unconfirmed");

    // Only the direct fronts store receipts.
    String expected = front.isDirect() ? "second" : "unconfirmed";
    assertThat(waiter.join()).isEqualTo(expected);
    keys.awaitValue(redisKey, expected);
  }

  @Test
  void nullResult_isSharedWithTheOtherVersionsWaiterIfItIsCached() {
    first.startLoad(method, key);
    CompletableFuture<String> waiter = waitInSecond();

    assertThat(first.finishLoad(null)).isNull();

    // A cache-aside stores no null.
    assertThat(waiter.join()).isEqualTo(front.isAside() ? "second" : null);
  }

  @Test
  void uncachedResult_makesTheOtherVersionsWaiterLoad() {
    first.startLoad("unlessNull", key);
    CompletableFuture<String> waiter = waitInSecond();

    assertThat(first.finishLoad(null)).isNull();

    assertThat(waiter.join()).isEqualTo("second");
  }

  private void remove(Removal removal) {
    // A cache-aside has no clear operation.
    if (removal == Removal.CLEAR && !front.isAside()) {
      second.clear();
    } else {
      second.evict(key);
    }
  }

  /**
   * Runs the removal and waits until it revokes the lease, as Spring Boot 4 evicts asynchronously.
   */
  private void awaitFence(Runnable removal) {
    Collection<String> lease = keys.leaseRecords();
    assertThat(lease).as("the running load's lease record").isNotEmpty();
    removal.run();
    await("the end of the lease")
        .atMost(TIMEOUT)
        .until(() -> Collections.disjoint(keys.leaseRecords(), lease));
  }

  private CompletableFuture<String> waitInSecond() {
    var waiter = CompletableFuture.supplyAsync(() -> second.get(method, key, "second"));
    await().atMost(TIMEOUT).until(() -> waiter.isDone() || keys.isAnyAwaited());
    assertThat(waiter).isNotDone();
    return waiter;
  }

  /** Asserts that neither process gets an older cached value. A miss loads the expected value. */
  private void assertBothRead(String value) {
    assertThat(first.get(method, key, value)).isEqualTo(value);
    assertThat(second.get(method, key, value)).isEqualTo(value);
  }
}
