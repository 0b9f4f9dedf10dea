/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static dev.paddock.leases.LeaseFleet.TEN_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOutcome;
import dev.paddock.leases.LeaseFleet.Node;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReleaseTest {
  private final LeaseFleet fleet = new LeaseFleet();
  private final Node a = fleet.node("a");
  private final Node b = fleet.node("b");

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
  }

  @Test
  void release_twice_returnsTheSameOutcomeAndSendsOneCommand() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.redis.resetCommandCounts();

    assertThat(a.release(lease)).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(a.release(lease)).isEqualTo(LeaseOutcome.RELEASED);

    assertThat(lease.outcome()).contains(LeaseOutcome.RELEASED);
    assertThat(lease.isValid()).isFalse();
    assertThat(fleet.redis.commandCounts().values().stream().mapToLong(Long::longValue).sum())
        .isEqualTo(1);
    assertThat(a.events(LeaseEvent.Ended.class))
        .singleElement()
        .matches(
            event -> event.outcome() == LeaseOutcome.RELEASED && event.margin().toSeconds() > 8);
  }

  @Test
  void held_listsOnlyValidUnreleasedLeases() {
    Lease second = a.acquire("second", TEN_SECONDS);
    Lease first = a.acquire("first", TEN_SECONDS);
    b.acquire("of another", TEN_SECONDS);
    assertThat(a.lock.held()).containsExactly(first, second);
    a.release(first);
    assertThat(a.lock.held()).containsExactly(second);
    fleet.advance(Duration.ofSeconds(11));
    assertThat(a.lock.held()).isEmpty();
    a.release(second);
  }

  @Test
  void release_afterAnotherProcessAcquired_returnsExpiredAndKeepsTheNewLease() {
    Lease old = a.acquire("job", TEN_SECONDS);
    fleet.advance(Duration.ofSeconds(11));
    Lease next = b.acquire("job", TEN_SECONDS);

    assertThat(a.release(old)).isEqualTo(LeaseOutcome.EXPIRED);

    assertThat(fleet.leaseKeys()).hasSize(1);
    assertThat(b.release(next)).isEqualTo(LeaseOutcome.RELEASED);
  }

  @Test
  void release_leaseExpiredLocallyButStillInRedis_returnsExpired() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    a.clock.stepWall(Duration.ofSeconds(11));

    assertThat(a.release(lease)).isEqualTo(LeaseOutcome.EXPIRED);
    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @Test
  void release_withoutAReply_returnsUnknownAndIsRetriedInTheBackground() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.fate("LEASE_RELEASE", RequestFate.LOST_REQUEST);
    var releasing = lease.releaseAsync();
    fleet.advance(Duration.ofMillis(1_100));
    assertThat(releasing.join()).isEqualTo(LeaseOutcome.UNKNOWN);
    assertThat(fleet.leaseKeys()).hasSize(1);

    fleet.allDelivered();
    fleet.advance(Duration.ofSeconds(2));

    assertThat(fleet.leaseKeys()).isEmpty();
    assertThat(a.events(LeaseEvent.CleanedUp.class)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"0, 500", "0, 1010", "5, 1010", "0, 60000"})
  void release_retriesAbandonedAtCloseOrExpiry_warnsOnce(int holdSeconds, int closeAfterMillis) {
    Lease lease = a.acquire("abandoned", TEN_SECONDS);
    List<String> warnings = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.paddock");
    logger.setFilter(logged -> {
      String line = new SimpleFormatter().formatMessage(logged);
      if (logged.getLevel().equals(Level.WARNING) && line.contains("abandoned")) {
        warnings.add(line);
      }
      return true;
    });
    try {
      fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
      var _ = lease.releaseAfter(Duration.ofSeconds(holdSeconds));
      fleet.advance(Duration.ofMillis(closeAfterMillis));
      a.lock.close();
      fleet.advance(Duration.ofMinutes(1));
    } finally {
      logger.setFilter(null);
    }

    assertThat(warnings).singleElement().asString().contains("Gave up releasing");
  }

  @Test
  void release_withARetryPending_doesNotBlockTheNextAcquire() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.fate("LEASE_RELEASE", RequestFate.LOST_REQUEST);
    assertThat(a.release(lease)).isEqualTo(LeaseOutcome.UNKNOWN);
    fleet.allDelivered();

    assertThat(a.tryAcquire("job", TEN_SECONDS)).isPresent();
  }

  @Test
  void release_redisOutOfMemory_stillSucceeds() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.redis.setOutOfMemory(true);

    assertThat(a.release(lease)).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @Test
  void release_replyLost_returnsUnknownAndItsRetryKeepsTheNextHoldersLease() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    fleet.fate("LEASE_RELEASE", RequestFate.LOST_REPLY);
    var releasing = lease.releaseAsync();
    fleet.advance(Duration.ofMillis(1_010));
    fleet.allDelivered();
    assertThat(releasing.join()).isEqualTo(LeaseOutcome.UNKNOWN);
    Lease next = b.acquire("job", TEN_SECONDS);
    fleet.advance(Duration.ofSeconds(2));

    assertThat(next.isValid()).isTrue();
    assertThat(fleet.leaseKeys()).hasSize(1);
  }

  @Test
  void release_withoutWaiters_publishesNoNotification() {
    Lease lease = a.acquire("job", TEN_SECONDS);
    a.release(lease);

    assertThat(fleet.commands("PUBLISH")).isZero();
  }
}
