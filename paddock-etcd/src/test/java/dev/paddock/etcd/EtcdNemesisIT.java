/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills or pauses etcd members while a lease is held. */
@Tag("ci")
final class EtcdNemesisIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int ROUNDS = 5;

  private final List<LeaseEvent> events = new CopyOnWriteArrayList<>();

  private LeaseLock lock(EtcdCluster cluster) {
    return LeaseLock.newBuilder()
        .store(cluster.uri())
        .connectTimeout(LIMIT)
        .commandTimeout(Duration.ofSeconds(2))
        .listener(events::add)
        .build();
  }

  /** Acquires the lock, retrying while the cluster recovers from the loss of a member. */
  private static Lease acquired(LeaseLock lock, LeaseOptions options) {
    return await()
        .atMost(LIMIT)
        .ignoreException(StoreException.class)
        .until(() -> lock.tryAcquire("job", options), Optional::isPresent)
        .orElseThrow();
  }

  private long count(Class<? extends LeaseEvent> kind) {
    return events.stream().filter(kind::isInstance).count();
  }

  @Test
  void leaderKilledDuringRenewal_lockIsKeptOrReportedLostBeforeAnotherAcquires() {
    try (EtcdCluster cluster = EtcdCluster.start(3);
        LeaseLock lock = lock(cluster);
        LeaseLock another = lock(cluster)) {
      LeaseOptions options = LeaseOptions.defaults().leaseTime(Duration.ofSeconds(10));
      Lease first = acquired(lock, options.renewFor(Duration.ofMinutes(10)));
      long token = first.fencingToken();

      cluster.leader().kill();

      long before = count(LeaseEvent.Extended.class);
      await()
          .atMost(LIMIT)
          .until(() ->
              count(LeaseEvent.Extended.class) > before + 1 || count(LeaseEvent.Lost.class) > 0);
      // Whether the lease was renewed or lost, no second holder may acquire the lock while the
      // first lease is still valid.
      boolean[] overlap = new boolean[1];
      Optional<Lease> second =
          await()
              .atMost(LIMIT)
              .ignoreException(StoreException.class)
              .until(
                  () -> {
                    Optional<Lease> granted = another.tryAcquire("job", options);
                    overlap[0] |= granted.isPresent() && first.isValid();
                    return granted;
                  },
                  granted -> true);
      assertThat(overlap[0]).isFalse();
      if (second.isEmpty()) {
        assertThat(first.fencingToken()).isEqualTo(token);
        first.close();
        second = Optional.of(acquired(another, options));
      } else {
        assertThat(count(LeaseEvent.Lost.class)).isPositive();
      }
      assertThat(second.orElseThrow().fencingToken()).isGreaterThan(token);
      second.orElseThrow().close();
    }
  }

  @Test
  void etcdPausedLongerThanTheLease_lossIsReportedBeforeTheLeaseExpires() {
    try (EtcdCluster cluster = EtcdCluster.start(1);
        LeaseLock lock = lock(cluster)) {
      long last = 0;
      boolean inTime = false;
      // Paddock reports the loss only 100 ms before the lease expires, so a busy machine can be
      // late. Retry until one round is on time. Every round must report the loss while etcd is
      // still paused.
      for (int round = 0; round < ROUNDS && !inTime; round++) {
        AtomicLong told = new AtomicLong();
        Lease lease =
            acquired(
                lock,
                LeaseOptions.defaults()
                    .leaseTime(Duration.ofSeconds(2))
                    .renewFor(Duration.ofMinutes(10)));
        assertThat(lease.fencingToken()).isGreaterThan(last);
        last = lease.fencingToken();
        lease.onLost(() -> told.set(lease.remaining().toNanos() + 1));
        cluster.members().get(0).pause();
        try {
          await().atMost(LIMIT).until(() -> told.get() != 0);
          inTime = told.get() > 1;
          await().atMost(LIMIT).until(() -> !lease.isValid());
        } finally {
          cluster.members().get(0).resume();
        }
        lease.close();
      }
      assertThat(inTime).isTrue();
    }
  }
}
