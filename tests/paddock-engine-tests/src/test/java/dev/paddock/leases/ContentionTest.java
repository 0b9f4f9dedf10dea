/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Lease;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.leases.LeaseFleet.Node;
import dev.paddock.testkit.RequestFate;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a lock passes between threads of one process, and fairness between processes. */
final class ContentionTest {
  private static final LeaseOptions PATIENT =
      LeaseFleet.TEN_SECONDS.waitTime(Duration.ofMinutes(1));
  private final LeaseFleet fleet = new LeaseFleet();
  private final List<Long> tokens = new ArrayList<>();
  private final List<LeaseOutcome> outcomes = new ArrayList<>();
  private Duration longestWait = Duration.ZERO;
  private boolean stopped;

  @AfterEach
  void nothingIsLeft() {
    fleet.assertAtRest();
  }

  private void work(Node node, long holdMillis) {
    if (stopped) {
      return;
    }
    long start = fleet.env.nanoTime();
    var _ =
        node.lock
            .tryAcquireAsync("job", PATIENT)
            .thenAccept(got -> {
              longestWait =
                  Duration.ofNanos(Math.max(longestWait.toNanos(), fleet.env.nanoTime() - start));
              tokens.add(got.orElseThrow().fencingToken());
              fleet.env.schedule(
                  () -> finish(node, got.orElseThrow(), holdMillis), holdMillis * 1_000_000);
            });
  }

  private void finish(Node node, Lease lease, long holdMillis) {
    var _ =
        lease
            .releaseAsync()
            .thenAccept(outcome -> {
              outcomes.add(outcome);
              fleet.env.schedule(() -> work(node, holdMillis), 1_000_000);
            });
  }

  private void contend(long holdMillis, Duration duration) {
    List<Node> nodes = Stream.of("a", "b", "c", "d").map(fleet::node).toList();
    fleet.redis.setInterceptor(request ->
        RequestFate.DELIVERED.delayed(Duration.ofNanos(300_000), Duration.ofNanos(300_000)));
    fleet.redis.resetCommandCounts();
    for (int i = 0; i < 16; i++) {
      work(nodes.get(i % 4), holdMillis);
    }
    fleet.advance(duration);
    stopped = true;
    fleet.advance(Duration.ofSeconds(10));
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
    assertThat(outcomes).hasSameSizeAs(tokens).containsOnly(LeaseOutcome.RELEASED);
  }

  @Test
  void contendedLock_heldBriefly_costsAboutOneRedisCommandPerAcquisition() {
    contend(0, Duration.ofMillis(300));
    assertThat(fleet.commands("EVALSHA") / (double) tokens.size()).isLessThan(1.4);
    assertThat(longestWait).isLessThan(Duration.ofMillis(60));
  }

  @Test
  void contendedLock_heldFor100MillisEachTime_noProcessWaitsMoreThanTwoRounds() {
    contend(100, Duration.ofSeconds(10));
    // A round takes 1.2 s: four processes each hold the lock three times, for 100 ms.
    assertThat(longestWait).isLessThan(Duration.ofMillis(2_500));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void handoverToALocalWaiter_getsNoReply_waiterStillAcquires(boolean executed) {
    Node node = fleet.node("a");
    Lease first = node.acquire("job", PATIENT);
    LeaseFleet.Attempt next = node.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(50));
    fleet.fate("LEASE_ACQUIRE", executed ? RequestFate.LOST_REPLY : RequestFate.LOST_REQUEST);
    assertThat(node.release(first)).isEqualTo(LeaseOutcome.UNKNOWN);
    fleet.allDelivered();
    fleet.advance(Duration.ofSeconds(3));
    assertThat(next.lease().fencingToken()).isGreaterThan(first.fencingToken());
  }

  @Test
  void releaseOfAnExpiredLease_withALocalWaiter_doesNotTakeTheLockFromItsNewHolder() {
    Node node = fleet.node("a");
    Lease expired = node.acquire("job", PATIENT);
    fleet.advance(Duration.ofSeconds(11));
    Node other = fleet.node("b");
    Lease current = other.acquire("job", PATIENT);
    LeaseFleet.Attempt next = node.begin("job", PATIENT);
    fleet.advance(Duration.ofMillis(50));
    assertThat(node.release(expired)).isEqualTo(LeaseOutcome.EXPIRED);
    assertThat(next.isDone()).isFalse();
    assertThat(other.release(current)).isEqualTo(LeaseOutcome.RELEASED);
  }

  @Test
  void expiredLease_isGarbageCollected() {
    Node node = fleet.node("a");
    WeakReference<Lease> lease = new WeakReference<>(node.acquire("job", LeaseFleet.TEN_SECONDS));
    node.held.clear();
    fleet.advance(Duration.ofSeconds(11));
    await()
        .until(() -> {
          System.gc();
          return lease.get() == null;
        });
  }
}
