/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the contracts of ShedLock's {@code LockProvider} and {@code SimpleLock}. */
// Each test gets its own thread, so that a lock it leaves behind is not the next test's
// CurrentLease.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LockProviderContractIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration HOUR = Duration.ofHours(1);
  private static RedisServerProcess server;
  private static LeaseLock leases;
  private static LockProvider provider;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    leases = connect(server.uri());
    provider = new PaddockLockProvider(leases);
  }

  @AfterAll
  static void stop() {
    leases.close();
    server.close();
  }

  private static LeaseLock connect(String uri) {
    return LeaseLock.newBuilder().store(uri).commandTimeout(LIMIT).build();
  }

  private static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), name, atMost, atLeast);
  }

  private static Optional<SimpleLock> lock(String name) {
    return provider.lock(job(name, HOUR, ZERO));
  }

  private static Duration remaining(String name) {
    return leases.inspect(name).join().nodes().get(0).remaining();
  }

  private static void awaitFree(String name) {
    await().atMost(LIMIT).until(() -> lock(name).isPresent());
  }

  @Test
  void heldLock_cannotBeAcquiredAgainUntilUnlocked_whileOtherNamesCan() {
    SimpleLock lock = lock("first").orElseThrow();
    assertThat(lock("first")).isEmpty();
    assertThat(lock("second")).isPresent();
    lock.unlock();
    assertThat(lock("first")).isPresent();
  }

  @Test
  void lockHandle_alreadyUnlockedOrExtended_throwsIllegalStateOnUnlockOrExtend() {
    SimpleLock lock = lock("spent").orElseThrow();
    SimpleLock extended = lock.extend(HOUR, ZERO).orElseThrow();
    extended.unlock();
    for (SimpleLock spent : List.of(lock, extended)) {
      assertThatIllegalStateException().isThrownBy(spent::unlock);
      assertThatIllegalStateException().isThrownBy(() -> spent.extend(HOUR, ZERO));
    }
  }

  @Test
  void lock_withAConfigurationOlderThanLockAtMostFor_countsItsDurationsFromNow() {
    var reused =
        new LockConfiguration(
            Instant.now().minus(HOUR.multipliedBy(2)), "reused", HOUR, Duration.ofMinutes(20));
    SimpleLock lock = provider.lock(reused).orElseThrow();
    assertThat(provider.lock(reused)).isEmpty();
    assertThat(remaining("reused")).isGreaterThan(Duration.ofMinutes(50));
    lock.unlock();
    assertThat(remaining("reused")).isBetween(Duration.ofMinutes(10), Duration.ofMinutes(20));
  }

  @Test
  void lock_withAConfigurationYoungerThanLockAtMostFor_expiresCountingFromItsCreation() {
    Instant created = Instant.now().minus(Duration.ofMinutes(40));
    assertThat(provider.lock(new LockConfiguration(created, "early", HOUR, ZERO))).isPresent();
    assertThat(remaining("early")).isBetween(Duration.ofMinutes(10), Duration.ofMinutes(21));
  }

  @Test
  void lock_shorterThanARoundTrip_isGrantedAndExpires() {
    try (FaultProxy proxy = FaultProxy.to(server.port());
        LeaseLock distant = connect(proxy.uri())) {
      proxy.delayDown(Duration.ofMillis(30));
      LockProvider slow = new PaddockLockProvider(distant);
      for (Duration atMost : List.of(ZERO, Duration.ofNanos(1), Duration.ofMillis(20))) {
        String name = "brief" + atMost;
        SimpleLock lock = slow.lock(job(name, atMost, ZERO)).orElseThrow();
        assertThat(lock.extend(HOUR, ZERO)).isEmpty();
        assertThat(lock(name)).isPresent();
      }
    }
  }

  @Test
  void lock_longerThanAYear_isGrantedExtendedAndHeld() {
    Duration forever = ChronoUnit.FOREVER.getDuration();
    SimpleLock lock = provider.lock(job("once", forever, ZERO)).orElseThrow();
    lock.extend(forever, Duration.ofDays(3650)).orElseThrow().unlock();
    assertThat(lock("once")).isEmpty();
    assertThat(remaining("once")).isGreaterThan(Duration.ofHours(23));
  }

  @Test
  void lockNames_veryLongOrWithControlCharacters_eachGetADistinctExclusiveLock() {
    for (String name : List.of("n".repeat(300) + 1, "n".repeat(300) + 2, "a\nb", "a\tb")) {
      assertThat(lock(name)).isPresent();
      assertThat(lock(name)).isEmpty();
    }
  }

  @Test
  void extend_toAShorterTime_endsTheLockThen() {
    assertThat(lock("shortened").orElseThrow().extend(Duration.ofMillis(50), ZERO)).isPresent();
    awaitFree("shortened");
    assertThat(lock("zero").orElseThrow().extend(ZERO, ZERO)).isPresent();
    awaitFree("zero");
  }

  @Test
  void extend_afterTheLockWasLost_isEmptyAndKeepsTheNewHoldersLock() {
    SimpleLock lock = lock("lost").orElseThrow();
    server.console().command("DEL", StoredForm.leaseKey("lost"));
    assertThat(lock("lost")).isPresent();
    assertThat(lock.extend(HOUR, ZERO)).isEmpty();
    assertThat(lock("lost")).isEmpty();
  }

  @Test
  void unlock_beforeLockAtLeastFor_keepsTheLockOnlyUntilThatTime() {
    provider.lock(job("held", HOUR, Duration.ofMillis(50))).orElseThrow().unlock();
    awaitFree("held");
  }

  @Test
  void lock_onClosedStore_throwsLockException() {
    LeaseLock closed = connect(server.uri());
    closed.close();
    assertThatThrownBy(() -> new PaddockLockProvider(closed).lock(job("closed", HOUR, ZERO)))
        .isInstanceOf(LockException.class);
  }
}
