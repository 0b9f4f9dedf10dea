/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests instances that compete for one Redlock, each close to a different server, in virtual time.
 */
@Tag("ci")
final class RedlockContestTest {
  private static final String NAME = "job";
  private static final String KEY = "pdk:{redlock}:l:" + NAME;
  private static final Duration TIMEOUT = InMemoryRedlock.COMMAND_TIMEOUT;
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final Duration NEAR = Duration.ofNanos(100_000);
  private static final Duration FAR = Duration.ofMillis(15);

  /** The state of the last server. */
  enum Health {
    UP,
    REFUSING,
    SILENT
  }

  private final VirtualEnvironment env = new VirtualEnvironment(5);
  private final List<LeaseLock> instances = new ArrayList<>();
  private InMemoryRedlock redlock;
  private Health last = Health.UP;

  @AfterEach
  void leavesNoTimer() {
    instances.forEach(LeaseLock::close);
    env.advance(Duration.ofMinutes(1));
    assertThat(env.pendingTimers()).isZero();
    redlock.close();
  }

  private void start(int servers, int count) {
    redlock = new InMemoryRedlock(env, servers, RedlockLeaseStore.LEASE_TIME_MAX_DEFAULT);
    redlock.bootstrap(RedlockBootstrap.NEW_SERVERS);
    for (int i = 0; i < count; i++) {
      RedlockLeaseStore store = redlock.open();
      instances.add(
          LeaseLock.newBuilder()
              .environment(env)
              .commandTimeout(TIMEOUT)
              .store((environment, options) -> store)
              .build());
    }
    for (int i = 0; i < servers; i++) {
      int server = i;
      redlock.server(i).setInterceptor(request -> fate(request, server, servers));
    }
  }

  private RequestFate fate(RedisRequest request, int server, int servers) {
    if (server == servers - 1 && last != Health.UP) {
      return last == Health.SILENT ? RequestFate.LOST_REQUEST : RequestFate.NOT_SENT;
    }
    int zone = Integer.parseInt(request.client().substring("client-".length())) % servers;
    Duration delay = zone == server ? NEAR : FAR;
    return RequestFate.DELIVERED.delayed(delay, delay);
  }

  private void leaveVote(String owner, int server) {
    redlock.server(server).command("HSET", KEY, "o", owner.repeat(32), "g", "1");
    redlock.server(server).command("PEXPIRE", KEY, 600_000L);
  }

  private CompletableFuture<Optional<Lease>> ask() {
    return instances.get(0).tryAcquireAsync(NAME, LeaseOptions.defaults());
  }

  private void assertOneWinnerEachTime(Duration waitTime) {
    for (int round = 0; round < 10; round++) {
      List<CompletableFuture<Optional<Lease>>> calls =
          instances.stream()
              .map(lock -> lock.tryAcquireAsync(NAME, LeaseOptions.defaults().waitTime(waitTime)))
              .toList();
      List<Lease> winners = calls.stream().flatMap(c -> env.await(c, LIMIT).stream()).toList();
      assertThat(winners).hasSize(1);
      env.await(winners.get(0).releaseAsync(), LIMIT);
      env.advance(Duration.ofSeconds(1));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "3, 3, UP, 0",
    "3, 3, UP, 1",
    "3, 20, UP, 0",
    "5, 5, UP, 0",
    "3, 3, REFUSING, 0",
    "3, 20, REFUSING, 0",
    "5, 5, REFUSING, 0",
    "3, 3, SILENT, 0",
    "3, 20, SILENT, 0",
    "5, 5, SILENT, 0"
  })
  void freeLock_requestedByAllClientsConcurrently_hasOneWinner(
      int servers, int count, Health health, int waitMillis) {
    start(servers, count);
    last = health;
    assertOneWinnerEachTime(Duration.ofMillis(waitMillis));
  }

  @Test
  void freeLock_withACrashedClientsLeaseLeftOnOneServer_isAcquiredByExactlyOneClient() {
    start(3, 3);
    leaveVote("0", 0);
    assertOneWinnerEachTime(Duration.ZERO);
  }

  @ParameterizedTest
  @EnumSource
  void acquire_whenAMajorityReportsAnotherHolder_returnsEmptyAfterOneRoundTrip(Health health) {
    start(3, 1);
    leaveVote("a", 0);
    leaveVote("a", 1);
    last = health;
    env.await(ask(), LIMIT); // loads the script
    long before = env.elapsedNanos();

    assertThat(env.await(ask(), LIMIT)).isEmpty();

    assertThat(Duration.ofNanos(env.elapsedNanos() - before)).isEqualTo(FAR.multipliedBy(2));
  }

  @ParameterizedTest
  @EnumSource(names = {"REFUSING", "SILENT"})
  void heldLock_whoseMajorityIncludesAServerThatIsDown_isRefusedWithoutARetry(Health health) {
    start(3, 1);
    leaveVote("a", 1);
    leaveVote("a", 2);
    last = health;
    env.await(ask(), LIMIT); // loads the scripts
    long before = env.elapsedNanos();

    assertThat(env.await(ask(), LIMIT)).isEmpty();

    Duration vote = health == Health.SILENT ? TIMEOUT : FAR.multipliedBy(2);
    assertThat(Duration.ofNanos(env.elapsedNanos() - before))
        .isLessThanOrEqualTo(vote.plus(FAR.multipliedBy(4)));
    assertThat(redlock.server(0).state(StoreKey.of(KEY))).isNull();
  }

  @Test
  void persistentSplitVote_acquireFailsAndWithdrawsItsVote() {
    start(3, 1);
    leaveVote("a", 0);
    leaveVote("b", 1);
    long before = env.elapsedNanos();

    assertThatThrownBy(() -> env.await(ask(), LIMIT))
        .cause()
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(NAME)
        .hasMessageContaining("nobody got it");

    assertThat(Duration.ofNanos(env.elapsedNanos() - before)).isLessThan(TIMEOUT.multipliedBy(4));
    assertThat(redlock.server(2).state(StoreKey.of(KEY))).isNull();
  }

  @Test
  void splitVote_lockClientIsClosed_pendingAcquireFails() {
    start(3, 1);
    leaveVote("a", 0);
    leaveVote("b", 1);
    CompletableFuture<Optional<Lease>> call = ask();
    env.advance(Duration.ofMillis(200));

    instances.get(0).close();
    env.run();

    assertThat(call).isCompletedExceptionally();
  }
}
