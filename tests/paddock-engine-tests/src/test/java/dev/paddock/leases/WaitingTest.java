/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static dev.paddock.leases.LeaseFleet.TEN_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOptions;
import dev.paddock.PaddockClosedException;
import dev.paddock.StoreException;
import dev.paddock.leases.LeaseFleet.Attempt;
import dev.paddock.leases.LeaseFleet.Node;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests waiting for a lease that another process holds. */
final class WaitingTest {
  private static final LeaseOptions PATIENT = TEN_SECONDS.waitTime(Duration.ofSeconds(60));

  private final LeaseFleet fleet = new LeaseFleet();
  private final Node a = fleet.node("a");
  private final Node b = fleet.node("b");

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
  }

  @Test
  void waiter_isWokenByTheReleaseAndNotByAPoll() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(500));
    assertThat(waiter.isDone()).isFalse();

    a.release(lease);
    fleet.advance(Duration.ofMillis(5));

    assertThat(waiter.lease().isValid()).isTrue();
    assertThat(waiter.took()).isLessThan(Duration.ofMillis(510));
  }

  @Test
  void acquireWithAWaitTime_whenTheLockIsFree_sendsOneRedisCommand() {
    fleet.redis.resetCommandCounts();

    b.acquire("job", PATIENT);

    assertThat(fleet.redis.commandCounts().values().stream().mapToLong(Long::longValue).sum())
        .isEqualTo(1);
  }

  @Test
  void waiter_holderDies_acquiresWhenTheLeaseRunsOut() {
    a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(10_100));

    assertThat(waiter.lease().isValid()).isTrue();
    assertThat(waiter.took()).isBetween(Duration.ofMillis(9_900), Duration.ofMillis(10_050));
  }

  @Test
  void waiter_pubSubDenied_acquiresByPolling() {
    fleet.redis.setChannelsDenied(true);
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(500));
    a.release(lease);
    fleet.advance(Duration.ofMillis(200));

    assertThat(waiter.lease().isValid()).isTrue();
    fleet.redis.setChannelsDenied(false);
  }

  @Test
  void waiter_notificationLost_acquiresByPolling() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    // Drop the notification without the waiter noticing.
    fleet.redis.setChannelsDenied(true);
    a.release(lease);
    fleet.advance(Duration.ofMillis(1_600));

    assertThat(waiter.lease().isValid()).isTrue();
    fleet.redis.setChannelsDenied(false);
  }

  @Test
  void waiter_releaseBetweenItsAttemptAndItsSubscription_isNotMissed() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.redis.setInterceptor(request ->
        request.client().equals("b") && request.runs("LEASE_ACQUIRE:")
            ? RequestFate.DELIVERED.delayed(Duration.ZERO, Duration.ofMillis(100))
            : RequestFate.DELIVERED);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(50));
    // Release while the reply that refused the waiter's attempt is still in flight.
    a.release(lease);
    fleet.advance(Duration.ofMillis(400));

    // The attempt that follows the subscription must get the lease, without waiting for a poll.
    assertThat(waiter.took()).isLessThanOrEqualTo(Duration.ofMillis(205));
    assertThat(waiter.lease().isValid()).isTrue();
  }

  @Test
  void waiter_notifiedDuringAnAcquireAttempt_retriesImmediately() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    fleet.redis.setInterceptor(request ->
        request.client().equals("b")
            ? RequestFate.DELIVERED.delayed(Duration.ZERO, Duration.ofMillis(200))
            : RequestFate.DELIVERED);
    long before = fleet.commands("EVALSHA");
    fleet.env.runUntil(() -> fleet.commands("EVALSHA") > before, Duration.ofSeconds(5));
    // Release now, so that the notification arrives while the poll's refusal is still in flight.
    a.release(lease);
    fleet.advance(Duration.ofMillis(450));

    assertThat(waiter.lease().isValid()).isTrue();
  }

  @Test
  void waitTimeElapsed_returnsEmptyAndLeavesNoSubscription() {
    a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", TEN_SECONDS.waitTime(Duration.ofSeconds(2)));
    fleet.advance(Duration.ofMillis(2_010));

    assertThat(waiter.refused()).isTrue();
    assertThat(waiter.took()).isBetween(Duration.ofSeconds(2), Duration.ofMillis(2_010));
    assertThat(b.events(LeaseEvent.Refused.class)).hasSize(1);
    assertThat(fleet.redis.subscriptionCount()).isZero();
  }

  @Test
  void waiter_redisUnresponsive_failsWithinWaitTimePlusOneTimeout() {
    a.acquire("job", TEN_SECONDS);
    fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    Attempt waiter = b.begin("job", TEN_SECONDS.waitTime(Duration.ofSeconds(5)));
    fleet.advance(Duration.ofSeconds(5).plus(LeaseFleet.COMMAND_TIMEOUT).plusMillis(10));

    assertThat(waiter.error()).isInstanceOf(StoreException.class);
  }

  @Test
  void waitTimeEndsWhileRedisIsUnresponsive_everyWaiterFailsWithStoreException() {
    fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    LeaseOptions brief = TEN_SECONDS.waitTime(Duration.ofMillis(300));
    List<Attempt> waiters = List.of(b.begin("job", brief), b.begin("job", brief));
    fleet.advance(LeaseFleet.COMMAND_TIMEOUT.plusMillis(10));

    assertThat(waiters).extracting(Attempt::error).hasOnlyElementsOfType(StoreException.class);
  }

  @Test
  void waitTimeEndsDuringAnEarlierWaitersAcquire_returnsEmptyOnceThatAcquireSucceeds() {
    fleet.redis.setInterceptor(
        request -> RequestFate.DELIVERED.delayed(Duration.ZERO, Duration.ofMillis(500)));
    LeaseOptions brief = TEN_SECONDS.waitTime(Duration.ofMillis(300));
    Attempt first = b.begin("job", brief);
    Attempt second = b.begin("job", brief);
    fleet.advance(Duration.ofMillis(510));

    assertThat(first.lease().isValid()).isTrue();
    assertThat(second.refused()).isTrue();
    assertThat(second.took()).isEqualTo(first.took());
  }

  @Test
  void waiter_storeKeepsFailing_backsOff() {
    fleet.redis.setChannelsDenied(true);
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    b.begin("job", TEN_SECONDS.waitTime(Duration.ofSeconds(10)));
    fleet.advance(Duration.ofSeconds(11));

    assertThat(b.events(LeaseEvent.StoreFailed.class)).hasSizeBetween(10, 24);
    fleet.redis.setChannelsDenied(false);
  }

  @Test
  void waiter_redisRecoversWithinTheWaitTime_acquires() {
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofSeconds(5));
    assertThat(waiter.isDone()).isFalse();
    fleet.allDelivered();
    fleet.advance(Duration.ofSeconds(2));

    assertThat(waiter.lease().isValid()).isTrue();
  }

  @Test
  void waiters_inOneProcess_acquireInArrivalOrder() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    List<Integer> order = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      int number = i;
      var _ =
          b.begin("job", PATIENT)
              .future
              .thenAccept(got -> {
                order.add(number);
                giveBack(got.orElseThrow());
              });
    }
    fleet.advance(Duration.ofMillis(100));
    a.release(lease);
    fleet.advance(Duration.ofSeconds(1));

    assertThat(order).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
  }

  @Test
  void waiters_manyInFourProcesses_costAFewCommandsEach() {
    List<Node> nodes = List.of(a, b, fleet.node("c"), fleet.node("d"));
    List<Long> tokens = new ArrayList<>();
    fleet.redis.resetCommandCounts();
    int holds = 0;
    for (Node node : nodes) {
      for (int i = 0; i < 16; i++) {
        holds++;
        var _ =
            node.begin("job", PATIENT)
                .future
                .thenAccept(got -> {
                  Lease lease = got.orElseThrow();
                  tokens.add(lease.fencingToken());
                  fleet.env.schedule(() -> giveBack(lease), 1_000_000L);
                });
      }
    }
    fleet.advance(Duration.ofSeconds(5));

    assertThat(tokens).hasSize(holds).isSorted().doesNotHaveDuplicates();
    long scripts = fleet.commands("EVALSHA") + fleet.commands("EVAL");
    assertThat(scripts).isLessThanOrEqualTo(6L * holds);
  }

  @Test
  void waitersInFourProcesses_noProcessGetsTheLockMoreThanThreeTimesInARow() {
    List<Node> nodes = List.of(a, b, fleet.node("c"), fleet.node("d"));
    List<Node> holders = new ArrayList<>();
    for (Node node : nodes) {
      for (int i = 0; i < 12; i++) {
        var _ =
            node.begin("job", PATIENT)
                .future
                .thenAccept(got -> {
                  holders.add(node);
                  fleet.env.schedule(() -> giveBack(got.orElseThrow()), 5_000_000L);
                });
      }
    }
    fleet.advance(Duration.ofSeconds(5));

    assertThat(holders).hasSize(48);
    List<Integer> turns = new ArrayList<>();
    for (int i = 0; i < 36; i++) {
      if (i > 0 && holders.get(i) == holders.get(i - 1)) {
        turns.set(turns.size() - 1, turns.get(turns.size() - 1) + 1);
      } else {
        turns.add(1);
      }
    }
    assertThat(turns).allMatch(holds -> holds <= 3);
    for (Node node : nodes) {
      // Check only the first 24 holds, during which every process still has waiters.
      assertThat(holders.subList(0, 24)).filteredOn(holder -> holder == node).hasSize(6);
    }
  }

  @Test
  void waiters_onePerProcess_acquireInArrivalOrderWithTwoCommandsEach() {
    List<Node> nodes = List.of(b, fleet.node("c"), fleet.node("d"), fleet.node("e"));
    Lease lease = a.acquire("job", TEN_SECONDS);
    List<Node> holders = new ArrayList<>();
    for (Node node : nodes) {
      var _ =
          node.begin("job", PATIENT)
              .future
              .thenAccept(got -> {
                holders.add(node);
                fleet.env.schedule(() -> giveBack(got.orElseThrow()), 1_000_000L);
              });
      fleet.advance(Duration.ofMillis(20));
    }
    fleet.redis.resetCommandCounts();
    a.release(lease);
    fleet.advance(Duration.ofMillis(19));

    assertThat(holders).containsExactlyElementsOf(nodes);
    // Expect the initial release, and then one acquire and one release for each waiter.
    assertThat(fleet.commands("EVALSHA")).isEqualTo(9);
  }

  @Test
  void firstQueuedWaiterIsUnreachable_nextWaiterAcquiresSoon() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(20));
    Attempt second = fleet.node("c").begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(20));
    Attempt third = fleet.node("d").begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(20));
    fleet.redis.setInterceptor(
        request -> request.client().equals("b") ? RequestFate.LOST_REQUEST : RequestFate.DELIVERED);
    a.release(lease);
    fleet.advance(Duration.ofMillis(25));
    assertThat(second.lease().isValid()).isTrue();

    giveBack(second.lease());
    fleet.advance(Duration.ofMillis(10));
    assertThat(third.lease().isValid()).isTrue();
  }

  @Test
  void waiter_overtakenByANewcomer_keepsItsQueuePosition() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt first = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(20));
    Attempt second = fleet.node("c").begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(20));
    fleet.redis.setInterceptor(request ->
        request.client().equals("b")
            ? RequestFate.DELIVERED.delayed(Duration.ofMillis(5), Duration.ZERO)
            : RequestFate.DELIVERED);
    Node fast = fleet.node("d");
    giveBack(lease);
    fleet.advance(Duration.ofMillis(2));
    Lease overtaking = fast.acquire("job", TEN_SECONDS);
    fleet.advance(Duration.ofMillis(15));
    assertThat(first.isDone()).isFalse();

    fast.release(overtaking);
    fleet.advance(Duration.ofMillis(10));
    b.release(first.lease());
    fleet.advance(Duration.ofMillis(10));
    assertThat(second.lease().isValid()).isTrue();
  }

  @Test
  void waiterInTheReleasingProcess_acquiresImmediatelyWithoutPubSub() {
    Lease lease = b.acquire("job", TEN_SECONDS);
    Attempt first = b.begin("job", PATIENT);
    Attempt second = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    fleet.redis.setChannelsDenied(true);
    giveBack(lease);
    fleet.advance(Duration.ofMillis(5));

    assertThat(first.lease().isValid()).isTrue();
    assertThat(second.isDone()).isFalse();
    fleet.redis.setChannelsDenied(false);
  }

  @Test
  void waiter_arrivesWhileThePreviousWaiterIsAcquiring_isStillWokenOnRelease() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt first = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    fleet.fate(
        "LEASE_ACQUIRE", RequestFate.DELIVERED.delayed(Duration.ZERO, Duration.ofMillis(50)));
    a.release(lease);
    fleet.advance(Duration.ofMillis(20));
    // This second waiter arrives while the reply that grants the lock to the first is in flight.
    Attempt second = b.begin("job", PATIENT);
    fleet.allDelivered();
    fleet.advance(Duration.ofMillis(100));

    b.release(first.lease());
    fleet.advance(Duration.ofMillis(10));
    assertThat(second.lease().isValid()).isTrue();
  }

  @Test
  void cancelledWaiter_isSkipped_andTheNextWaiterAcquires() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt first = b.begin("job", PATIENT);
    Attempt second = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    first.future.cancel(false);
    fleet.advance(Duration.ofMillis(100));
    a.release(lease);
    fleet.advance(Duration.ofMillis(100));

    assertThat(second.lease().isValid()).isTrue();
  }

  @Test
  void waiter_cancelledWhileItsAcquireReplyIsPending_nextWaiterGetsTheLock() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    Attempt first = b.begin("job", PATIENT);
    Attempt second = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    fleet.fate(
        "LEASE_ACQUIRE", RequestFate.DELIVERED.delayed(Duration.ZERO, Duration.ofMillis(50)));
    a.release(lease);
    fleet.advance(Duration.ofMillis(20));
    first.future.cancel(false);
    fleet.allDelivered();
    fleet.advance(Duration.ofMillis(300));

    assertThat(second.lease().isValid()).isTrue();
  }

  @Test
  void closingTheLock_failsItsWaiterWithPaddockClosedException() {
    a.acquire("job", TEN_SECONDS);
    Attempt waiter = b.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(100));
    b.lock.close();
    fleet.advance(Duration.ofMillis(1));

    assertThat(waiter.error()).isInstanceOf(PaddockClosedException.class);
  }

  @Test
  void holdersThatNeverRelease_everyWaiterEventuallyAcquiresAsTheLeasesExpire() {
    a.acquire("job", TEN_SECONDS);
    List<Attempt> waiters = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      waiters.add(b.begin("job", PATIENT));
    }
    // No holder releases, so each lease has to expire.
    fleet.advance(Duration.ofSeconds(56));

    assertThat(waiters).allMatch(Attempt::isDone);
    assertThat(waiters).allMatch(waiter -> waiter.lease().fencingToken() > 0);
  }

  private static void giveBack(Lease lease) {
    var _ = lease.releaseAsync();
  }
}
