/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static dev.paddock.leases.LeaseFleet.TEN_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.internal.lock.TickClaim;
import dev.paddock.leases.LeaseFleet.Node;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that one instance runs each tick of a cron job, and what that leaves in Redis. */
final class TickClaimTest {
  private static final Duration PERIOD = Duration.ofMinutes(5);

  private final LeaseFleet fleet = new LeaseFleet();
  private final Node a = fleet.node("a");
  private final Node b = fleet.node("b");

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
  }

  private TickClaim tick(int number, Duration untilNext) {
    long endNanos = fleet.env.elapsedNanos() + untilNext.toNanos();
    return new TickClaim(
        name -> name + "@" + number, () -> Duration.ofNanos(endNanos - fleet.env.elapsedNanos()));
  }

  private Optional<Lease> claim(TickClaim tick, Lease job) {
    return fleet.env.await(tick.claim(job), Duration.ofSeconds(10));
  }

  private boolean runs(Node node, TickClaim tick) {
    Optional<Lease> claimed = claim(tick, node.acquire("job", TEN_SECONDS));
    claimed.ifPresent(node::release);
    return claimed.isPresent();
  }

  @Test
  void lateInstance_skipsTheTick_butRunsTheNext() {
    TickClaim late = tick(1, PERIOD);
    assertThat(runs(a, tick(1, PERIOD))).isTrue();

    // The late instance's clock may be behind by up to a minute.
    fleet.advance(PERIOD.plusSeconds(59));
    assertThat(runs(b, late)).isFalse();
    assertThat(runs(b, tick(2, PERIOD))).isTrue();
  }

  @Test
  void skippedTick_freesTheLockDespiteItsMinimumHold() {
    assertThat(runs(a, tick(1, PERIOD))).isTrue();

    assertThat(claim(tick(1, PERIOD), b.acquire("job", TEN_SECONDS.holdAtLeast(PERIOD)))).isEmpty();

    assertThat(a.tryAcquire("job", TEN_SECONDS)).isPresent();
  }

  @Test
  void retryOfTheSameCall_runsAgain() {
    TickClaim tick = tick(1, PERIOD);

    assertThat(runs(a, tick)).isTrue();
    assertThat(runs(a, tick)).isTrue();
    assertThat(tick.holdInPlaceOfRecord()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "60, 58", "3600, 120"})
  void recordFails_jobRunsAndHoldsItsOwnLockUntilBeforeTheNextTick(int period, int hold) {
    Lease job = a.acquire("job", TEN_SECONDS);
    TickClaim tick = tick(1, Duration.ofSeconds(period));
    fleet.fate("LEASE_ACQUIRE", RequestFate.NOT_SENT);

    assertThat(claim(tick, job)).contains(job);

    assertThat(tick.holdInPlaceOfRecord())
        .isBetween(Duration.ofSeconds(hold).minusMillis(100), Duration.ofSeconds(hold));
  }

  @Test
  void jobThatFiresEverySecond_leavesAMinuteOfRecords_whichListenersNeverSee() {
    for (int second = 0; second < 90; second++) {
      assertThat(runs(a, tick(second, Duration.ofSeconds(1)))).isTrue();
      fleet.advance(Duration.ofSeconds(1));
    }

    assertThat(fleet.leaseKeys()).hasSizeBetween(55, 61);
    assertThat(a.lock.held()).isEmpty();
    assertThat(a.events).extracting(LeaseEvent::name).containsOnly("job");
  }
}
