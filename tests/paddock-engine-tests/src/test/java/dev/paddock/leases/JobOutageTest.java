/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static dev.paddock.leases.LeaseFleet.COMMAND_TIMEOUT;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.leases.LeaseFleet.Attempt;
import dev.paddock.leases.LeaseFleet.Node;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a running job keeps its lock through an outage of Redis that outlasts its lease. */
final class JobOutageTest {
  private static final LeaseOptions JOB = LeaseOptions.defaults();
  private static final Duration LONGER_THAN_LEASE = ofSeconds(40);

  private final LeaseFleet fleet = new LeaseFleet();
  private final Node holder = fleet.node("holder");
  private final Node rival = fleet.node("rival");

  @AfterEach
  void restsAfterwards() {
    fleet.redis.setReadOnly(false);
    fleet.assertAtRest();
  }

  /** Starts a job, and lets it run long enough to be remembered. */
  private Lease startJob(LeaseOptions options) {
    Lease lease = holder.acquire("job", options);
    DirectLeaseOps.keepOthersOutUntilReleased(lease);
    fleet.advance(ofMillis(250));
    return lease;
  }

  private void cutOffHolder() {
    fleet.redis.setInterceptor(request ->
        request.client().equals("holder") ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
  }

  private void failOver(Duration outage) {
    cutOffHolder();
    fleet.advance(outage);
    fleet.redis.restart();
  }

  private void failRivalsRequest() {
    fleet.redis.setReadOnly(true);
    Attempt attempt = rival.begin("other", JOB);
    fleet.advance(Duration.ZERO);
    assertThat(attempt.error()).isInstanceOf(StoreException.class);
    fleet.redis.setReadOnly(false);
  }

  @Test
  void job_afterAFailover_keepsOthersOutUntilItEnds() {
    Lease job = startJob(JOB);
    failOver(LONGER_THAN_LEASE);

    assertThat(rival.tryAcquire("job", JOB)).isEmpty();
    fleet.allDelivered();
    fleet.advance(Duration.ofMinutes(10));

    assertThat(job.isValid()).isFalse();
    assertThat(rival.tryAcquire("job", JOB)).isEmpty();
    holder.release(job);
    assertThat(rival.acquire("job", JOB).fencingToken()).isGreaterThan(job.fencingToken());
  }

  @ParameterizedTest
  @CsvSource({"29, false", "30, true"})
  void rival_whoseRequestFailedRecently_givesTheHolderTime(int secondsAgo, boolean granted) {
    startJob(JOB);
    cutOffHolder();
    fleet.advance(LONGER_THAN_LEASE);
    failRivalsRequest();
    fleet.advance(ofSeconds(secondsAgo));

    assertThat(rival.tryAcquire("job", JOB).isPresent()).isEqualTo(granted);
  }

  @Test
  void holder_afterAnOutageThatNoRivalSaw_isBackWithinTwoSeconds() {
    startJob(JOB);
    cutOffHolder();
    fleet.advance(LONGER_THAN_LEASE);
    fleet.allDelivered();
    fleet.advance(ofSeconds(2));

    assertThat(rival.tryAcquire("job", JOB)).isEmpty();
  }

  @Test
  void waiter_afterAPlainCrash_getsTheLockWhenTheLeaseEnds() {
    startJob(JOB);
    cutOffHolder();

    Attempt waiter = rival.begin("job", JOB.waitTime(Duration.ofMinutes(10)));
    fleet.advance(LONGER_THAN_LEASE);

    assertThat(waiter.lease().isValid()).isTrue();
    assertThat(waiter.took()).isBetween(ofSeconds(30), ofMillis(30_100));
  }

  @ParameterizedTest
  @CsvSource({"6, 6", "30, 30", "120, 30"})
  void waiter_afterACrashAndAFailover_waitsForOneCountdown(int leaseSeconds, int countdownSeconds) {
    startJob(JOB.leaseTime(ofSeconds(leaseSeconds)).renewFor(Duration.ofHours(1)));
    failOver(ofSeconds(leaseSeconds + 1));

    Attempt waiter = rival.begin("job", JOB.waitTime(Duration.ofMinutes(10)));
    fleet.advance(LONGER_THAN_LEASE);

    Duration countdown = ofSeconds(countdownSeconds);
    assertThat(waiter.lease().isValid()).isTrue();
    assertThat(waiter.took()).isBetween(countdown, countdown.plusMillis(100));
  }

  @ParameterizedTest
  @CsvSource({"329, false", "331, true"})
  void holder_ofADefaultLease_isRememberedForFiveMinutes(int outageSeconds, boolean granted) {
    startJob(JOB);
    failOver(ofSeconds(outageSeconds));

    assertThat(rival.tryAcquire("job", JOB).isPresent()).isEqualTo(granted);
  }

  @Test
  void job_thatEndsDuringAnOutage_freesItsLockWhenRedisIsBack() {
    Lease job = startJob(JOB);
    cutOffHolder();
    holder.release(job);
    failOver(Duration.ofMinutes(4));
    fleet.allDelivered();
    fleet.advance(ofSeconds(2));

    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @Test
  void work_thatMustMakeWay_isNotRemembered() {
    for (LeaseOptions options : List.of(JOB.interruptOnLoss(), JOB.renewUntilReleased())) {
      fleet.allDelivered();
      startJob(options);
      fleet.advance(ofSeconds(10));
      failOver(LONGER_THAN_LEASE);

      assertThat(fleet.leaseKeys()).isEmpty();
    }
  }

  @Test
  void lease_thatTheApplicationMayDrop_isNotRemembered() {
    holder.acquire("job", JOB);
    fleet.advance(ofSeconds(10));
    failOver(LONGER_THAN_LEASE);

    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @Test
  void shortWork_sendsOnlyAnAcquireAndARelease() {
    fleet.redis.resetCommandCounts();
    Lease job = holder.acquire("job", JOB);
    DirectLeaseOps.keepOthersOutUntilReleased(job);
    fleet.advance(ofMillis(249));
    holder.release(job);
    fleet.advance(COMMAND_TIMEOUT);

    assertThat(fleet.commands("EVALSHA")).isEqualTo(2);
  }

  @Test
  void firstRenewal_ofALeaseThatIsDeclaredAgain_isNotPostponed() {
    Lease job = holder.acquire("job", JOB);
    for (int i = 0; i < 3; i++) {
      DirectLeaseOps.keepOthersOutUntilReleased(job);
      fleet.advance(ofMillis(100));
    }

    assertThat(holder.events(LeaseEvent.Extended.class)).hasSize(1);
  }
}
