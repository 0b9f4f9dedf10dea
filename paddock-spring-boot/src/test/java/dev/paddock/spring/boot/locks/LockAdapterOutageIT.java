/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the ShedLock and Spring Integration adapters on a store that recovers after two failed
 * commands.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class LockAdapterOutageIT {
  private static final Duration HOUR = Duration.ofHours(1);

  private final RedisServerProcess server = RedisServerProcess.start();
  private final FaultProxy proxy = FaultProxy.to(server.port());
  private final AtomicInteger failuresLeft = new AtomicInteger();
  private final LeaseLock leases =
      LeaseLock.newBuilder()
          .store(proxy.uri())
          .commandTimeout(Duration.ofMillis(300))
          .listener(event -> {
            if (event instanceof LeaseEvent.StoreFailed && failuresLeft.decrementAndGet() == 0) {
              proxy.healByReset();
            }
          })
          .build();
  private final PaddockLockRegistry registry = new PaddockLockRegistry(leases, "app", HOUR);

  @AfterEach
  void stop() {
    leases.close();
    proxy.close();
    server.close();
  }

  private void outage() {
    failuresLeft.set(2);
    proxy.blackHoleUp(true);
  }

  private Optional<SimpleLock> lock(Duration atMost, Duration atLeast) {
    return new PaddockLockProvider(leases)
        .lock(new LockConfiguration(Instant.now(), "job", atMost, atLeast));
  }

  private Duration stored(String name) {
    try (LeaseLock direct = LeaseLock.connect(server.uri())) {
      return direct.inspect(name).join().nodes().get(0).remaining();
    }
  }

  @Test
  void lock_duringAnOutage_waitsAndCountsLockAtMostForFromTheAcquisition() {
    outage();
    Instant start = Instant.now();
    assertThat(lock(HOUR, ZERO)).isPresent();
    Duration left = stored("job");
    assertThat(Instant.now().plus(left)).isAfter(start.plus(HOUR).plusMillis(250));
  }

  @Test
  void lock_acquireReplyIsLost_retryIsNotBlockedByItsOwnLock() {
    lock(HOUR, ZERO).orElseThrow().unlock();
    failuresLeft.set(2);
    proxy.blackHoleDown(true);
    assertThat(lock(HOUR, ZERO)).isPresent();
  }

  @Test
  void lock_heldByAnother_isRefusedOnceTheStoreAnswers() {
    assertThat(lock(HOUR, ZERO)).isPresent();
    outage();
    assertThat(lock(HOUR, ZERO)).isEmpty();
  }

  @Test
  void extend_duringAnOutage_waitsAndSucceeds() {
    SimpleLock lock = lock(HOUR, ZERO).orElseThrow();
    outage();
    assertThat(lock.extend(HOUR.multipliedBy(3), ZERO)).isPresent();
    assertThat(stored("job")).isGreaterThan(HOUR.multipliedBy(2));
  }

  @Test
  void unlockDuringAnOutage_thenClose_freesTheLock() {
    SimpleLock lock = lock(HOUR, ZERO).orElseThrow();
    outage();
    lock.unlock();
    leases.close();
    assertThat(stored("job")).isZero();
  }

  @Test
  void unlockDuringAnOutage_thenClose_keepsTheLockOnlyForLockAtLeastFor() {
    SimpleLock lock = lock(HOUR, Duration.ofMinutes(20)).orElseThrow();
    outage();
    lock.unlock();
    leases.close();
    assertThat(stored("job")).isBetween(Duration.ofMinutes(10), Duration.ofMinutes(21));
  }

  @Test
  void lockRegistry_duringAnOutage_stillLocksRenewsAndUnlocks() {
    Lock lock = registry.obtain("key");
    outage();
    assertThat(lock.tryLock()).isTrue();
    outage();
    registry.renewLock("key", HOUR.multipliedBy(3));
    assertThat(stored("app:key")).isGreaterThan(HOUR.multipliedBy(2));
    outage();
    lock.unlock();
    leases.close();
    assertThat(stored("app:key")).isZero();
  }
}
