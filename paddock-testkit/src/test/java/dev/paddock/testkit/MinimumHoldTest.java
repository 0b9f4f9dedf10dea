/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.testkit.LockFleet.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that a minimum hold ends neither early nor late, on one Redis and on Redlock. */
final class MinimumHoldTest {
  private static final LeaseOptions LONG =
      LeaseOptions.defaults().leaseTime(LockFleet.LONGEST).waitTime(Duration.ofMinutes(4));
  private static final LeaseOptions BRIEF = LONG.leaseTime(Duration.ofSeconds(2));

  private final LockFleet fleet = new LockFleet();
  private final VirtualEnvironment env = fleet.env;

  private long millis() {
    return env.elapsedNanos() / 1_000_000;
  }

  private long millisToAcquire(LeaseLock lock) {
    long start = millis();
    fleet.acquire(lock, LONG);
    return millis() - start;
  }

  @ParameterizedTest
  @EnumSource
  void minimumHoldEndsBeforeTheReleaseReply_lockIsFree(Store store) {
    LeaseLock lock = fleet.process(store);
    Lease lease = fleet.acquire(lock, LONG);
    fleet.intercept(
        request -> RequestFate.DELIVERED.delayed(Duration.ofMillis(150), Duration.ZERO));

    assertThat(fleet.done(lease.releaseAfter(Duration.ofMillis(20))))
        .isEqualTo(LeaseOutcome.RELEASED);

    fleet.intercept(request -> RequestFate.DELIVERED);
    assertThat(millisToAcquire(lock)).isLessThan(50);
  }

  @ParameterizedTest
  @EnumSource
  void outageOutlastsTheMinimumHold_lockIsFreedAfterTheOutage(Store store) {
    LeaseLock lock = fleet.process(store);
    Lease lease = fleet.acquire(lock, LONG);
    fleet.intercept(request -> RequestFate.NOT_SENT);
    assertThat(fleet.done(lease.releaseAfter(Duration.ofMillis(20))))
        .isEqualTo(LeaseOutcome.UNKNOWN);

    env.advance(Duration.ofSeconds(3));
    fleet.intercept(request -> RequestFate.DELIVERED);

    // Allow one release retry, plus one poll because Redlock servers release at different times.
    assertThat(millisToAcquire(lock)).isLessThan(2_500);
  }

  @ParameterizedTest
  @CsvSource({"REDIS,1", "REDIS,4", "REDLOCK,1", "REDLOCK,4"})
  void twentyWaiters_eachStartsWhenThePreviousHoldEnds(Store store, int processes) {
    List<LeaseLock> locks = new ArrayList<>();
    for (int i = 0; i < processes; i++) {
      locks.add(fleet.process(store));
    }
    List<Long> starts = new ArrayList<>();
    CompletableFuture<?>[] calls = new CompletableFuture<?>[20];
    for (int i = 0; i < calls.length; i++) {
      calls[i] =
          locks
              .get(i % processes)
              .tryAcquireAsync("job", LONG.holdAtLeast(Duration.ofMillis(50)))
              .thenAccept(lease -> {
                starts.add(millis());
                env.schedule(
                    () -> {
                      var _ = lease.orElseThrow().releaseAsync();
                    },
                    20_000_000);
              });
    }

    fleet.done(CompletableFuture.allOf(calls));

    for (int i = 1; i < calls.length; i++) {
      assertThat(starts.get(i) - starts.get(i - 1)).as("%s", starts).isBetween(50L, 120L);
    }
  }

  @ParameterizedTest
  @CsvSource({"REDIS,300", "REDIS,90000", "REDLOCK,300", "REDLOCK,90000"})
  void holderExitsAfterReleaseAfter_waiterAcquiresWhenTheHoldEnds(Store store, long holdMillis) {
    LeaseLock holder = fleet.process(store);
    Lease lease = fleet.acquire(holder, LONG);
    var waiting = fleet.process(store).tryAcquireAsync("job", LONG);
    env.advance(Duration.ofMillis(10));
    long start = millis();

    fleet.done(lease.releaseAfter(Duration.ofMillis(holdMillis)));
    holder.close();

    assertThat(fleet.done(waiting)).isPresent();
    assertThat(millis() - start).isBetween(holdMillis, holdMillis + 20);
  }

  @ParameterizedTest
  @CsvSource({"REDIS,5,7", "REDIS,13,0", "REDLOCK,5,7", "REDLOCK,13,0"})
  void renewingHolderCrashes_blocksForTheRestOfTheHoldOrOneLeaseTime(
      Store store, long crashSeconds, long restSeconds) {
    LeaseLock holder = fleet.process(store);
    Lease lease =
        fleet.acquire(holder, BRIEF.holdAtLeast(Duration.ofSeconds(12)).renewUntilReleased());
    env.advance(Duration.ofSeconds(crashSeconds));
    assertThat(fleet.done(lease.extendAsync())).isEqualTo(ExtensionOutcome.EXTENDED);

    holder.close();

    long expected = Math.max(restSeconds, 2) * 1_000;
    assertThat(millisToAcquire(fleet.process(store))).isBetween(expected, expected + 20);
  }

  @ParameterizedTest
  @EnumSource
  void release_afterLeaseExpiryButBeforeTheMinimumHoldEnds_keepsTheLock(Store store) {
    LeaseLock lock = fleet.process(store);
    Lease lease = fleet.acquire(lock, BRIEF.holdAtLeast(Duration.ofSeconds(20)));
    env.advance(Duration.ofMillis(19_850));

    assertThat(fleet.done(lease.releaseAsync())).isEqualTo(LeaseOutcome.EXPIRED);

    assertThat(millisToAcquire(lock)).isBetween(150L, 190L);
  }

  @ParameterizedTest
  @EnumSource
  void serverClocksStepBack_holdStillEndsOnTime(Store store) {
    LeaseLock lock = fleet.process(store);
    fleet.done(fleet.acquire(lock, LONG).releaseAfter(Duration.ofSeconds(5)));

    fleet.group.servers().forEach(server -> server.stepClock(Duration.ofSeconds(-30)));

    assertThat(millisToAcquire(fleet.process(store))).isBetween(5_000L, 5_020L);
  }

  @Test
  void redlock_rollingRestart_keepsALongHoldAndItsToken() {
    LeaseLock lock = fleet.process(Store.REDLOCK);
    Lease lease = fleet.acquire(lock, BRIEF.holdAtLeast(Duration.ofSeconds(200)));
    fleet.done(lease.releaseAsync());

    for (InMemoryRedis server : fleet.group.servers()) {
      server.restartEmpty();
      env.advance(Duration.ofSeconds(45));
    }

    assertThat(fleet.done(lock.inspect("job")).nodes())
        .allMatch(node -> node.token() == lease.fencingToken());
    assertThat(millisToAcquire(lock)).isBetween(65_000L, 65_020L);
  }

  @Test
  void redlock_oneOfTwoHoldingServersIsFlushed_lockStillExcludesOthers() {
    LeaseLock lock = fleet.process(Store.REDLOCK);
    LeaseLock other = fleet.process(Store.REDLOCK);
    fleet.group.server(0).setInterceptor(request -> RequestFate.NOT_SENT);
    Lease lease = fleet.acquire(lock, BRIEF);
    assertThat(fleet.done(lease.releaseAfter(Duration.ofSeconds(24))))
        .isEqualTo(LeaseOutcome.RELEASED);
    env.advance(Duration.ofSeconds(5));

    fleet.group.server(1).flushAll();
    fleet.intercept(request -> RequestFate.DELIVERED);

    assertThat(millisToAcquire(other)).isBetween(18_900L, 19_100L);
  }

  @Test
  void redlock_releaseAfter_doesNotCountAFlushedServerTowardsTheQuorum() {
    LeaseLock lock = fleet.process(Store.REDLOCK);
    Lease lease = fleet.acquire(lock, BRIEF);
    fleet.group.server(0).flushAll();
    assertThat(fleet.done(lease.extendAsync())).isEqualTo(ExtensionOutcome.EXTENDED);
    env.advance(Duration.ofMillis(100));
    fleet.group.server(1).setInterceptor(request -> RequestFate.NOT_SENT);

    assertThat(fleet.done(lease.releaseAfter(Duration.ofSeconds(10))))
        .isEqualTo(LeaseOutcome.UNKNOWN);
  }

  @Test
  void redlock_releaseAfterOnALostLease_leavesTheLeaseOnNoServer() {
    LeaseLock lock = fleet.process(Store.REDLOCK);
    Lease lease = fleet.acquire(lock, BRIEF);
    fleet.group.server(0).flushAll();
    fleet.group.server(1).flushAll();

    assertThat(fleet.done(lease.releaseAfter(Duration.ofDays(1)))).isEqualTo(LeaseOutcome.LOST);

    env.advance(Duration.ofSeconds(1));
    assertThat(fleet.done(lock.inspect("job")).nodes()).allMatch(node -> node.owner() == null);
  }

  @Test
  @Tag("ci")
  void minimumHoldsOnOver10000Locks_doNotEachKeepATimer_andStillBlockAcquires() {
    LeaseLock lock = fleet.process(Store.REDIS);
    LeaseOptions daily = LeaseOptions.defaults().holdAtLeast(Duration.ofDays(1));
    for (int i = 0; i < 10_100; i++) {
      fleet.done(fleet.done(lock.tryAcquireAsync("job-" + i, daily)).orElseThrow().releaseAsync());
    }

    assertThat(env.pendingTimers()).isLessThan(10_050);
    assertThat(fleet.done(lock.tryAcquireAsync("job-10099", daily))).isEmpty();
  }
}
