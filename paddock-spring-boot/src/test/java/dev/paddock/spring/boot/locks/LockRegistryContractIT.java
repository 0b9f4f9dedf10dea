/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseLock;
import dev.paddock.StoreException;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.OverridingClassLoader;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Tests the contracts of {@link Lock} and of Spring Integration's registry interfaces. */
// Each test gets its own thread, so that a lock it leaves behind is not the next test's
// CurrentLease.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class LockRegistryContractIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration HOUR = Duration.ofHours(1);
  private static RedisServerProcess server;
  private static LeaseLock leases;

  private final PaddockLockRegistry here = new PaddockLockRegistry(leases, "app", HOUR);
  private final PaddockLockRegistry there = new PaddockLockRegistry(leases, "app", HOUR);

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    leases = LeaseLock.newBuilder().store(server.uri()).commandTimeout(LIMIT).build();
  }

  @AfterAll
  static void stop() {
    leases.close();
    server.close();
  }

  private static void delete(String key) {
    server.console().command("DEL", StoredForm.leaseKey("app:" + key));
  }

  private static Duration remaining(String key) {
    return leases.inspect("app:" + key).join().nodes().get(0).remaining();
  }

  private static <T> FutureTask<T> inThread(Callable<T> body) {
    FutureTask<T> task = new FutureTask<>(body);
    new Thread(task).start();
    return task;
  }

  private static boolean canLock(Lock lock, Duration wait) throws InterruptedException {
    boolean locked = lock.tryLock(wait.toNanos(), TimeUnit.NANOSECONDS);
    if (locked) {
      lock.unlock();
    }
    return locked;
  }

  private DistributedLock distributed(String key) {
    return (DistributedLock) here.obtain(key);
  }

  private RenewableLockRegistry<?> renewable() {
    return (RenewableLockRegistry<?>) (Object) here;
  }

  @Test
  void obtain_returnsOneLockPerKeyAndForgetsUnusedOnes() {
    Lock kept = here.obtain("kept");
    assertThat(here.obtain("held").tryLock()).isTrue();
    WeakReference<Lock> unused = new WeakReference<>(here.obtain("unused"));
    await()
        .atMost(LIMIT)
        .until(() -> {
          System.gc();
          return unused.refersTo(null);
        });
    assertThat(here.obtain("kept")).isSameAs(kept).isNotSameAs(here.obtain("held"));
    ((ExpirableLockRegistry<?>) (Object) here).expireUnusedOlderThan(0);
    here.obtain("held").unlock();
  }

  @Test
  void lockKeys_veryLongOrWithControlOrSurrogateCharacters_eachGetADistinctExclusiveLock() {
    String path = "folder/".repeat(50);
    List<String> keys =
        List.of(
            path + 1, path + 2, "a\tb", "a\nb", "a_b", "\ud800", "\ud801", "x" + "🐎".repeat(99));
    for (String key : keys) {
      assertThat(here.obtain(key).tryLock()).isTrue();
      assertThat(there.obtain(key).tryLock()).isFalse();
    }
    keys.forEach(key -> here.obtain(key).unlock());
  }

  @Test
  void leaseName_isThePrefixedLockKey_withAFixedHashAppendedIfItHasControlCharacters() {
    assertThat(Stream.of("k".repeat(196), "a\tb").map(this::leaseName))
        .containsExactly(
            "app:" + "k".repeat(196),
            "app:a_b#88167ac68bf968bf9cee16ab5cc10b40475659994f41003ff8aca87d538680d4");
  }

  private String leaseName(String key) {
    Lock lock = here.obtain(key);
    lock.lock();
    try {
      return CurrentLease.get().orElseThrow().name();
    } finally {
      lock.unlock();
    }
  }

  @Test
  void reentry_afterTheStoreLostTheLease_fails() {
    Lock lock = here.obtain("leader");
    assertThat(lock.tryLock()).isTrue();
    delete("leader");
    assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(lock.tryLock()).isTrue();
    lock.unlock();
  }

  @Test
  void outage_allowsReentryOfAValidLockButNoNewLock() {
    try (FaultProxy proxy = FaultProxy.to(server.port());
        LeaseLock distant = LeaseLock.connect(proxy.uri())) {
      var registry = new PaddockLockRegistry(distant, "app", HOUR);
      assertThat(registry.obtain("outage").tryLock()).isTrue();
      proxy.blackHoleUp(true);
      assertThat(registry.obtain("outage").tryLock()).isTrue();
      assertThatThrownBy(registry.obtain("new")::tryLock)
          .isInstanceOf(CannotAcquireLockException.class)
          .cause()
          .isInstanceOf(StoreException.class);
    }
  }

  @Test
  void lock_onClosedStore_throwsCannotAcquire() {
    LeaseLock closed = LeaseLock.connect(server.uri());
    closed.close();
    Lock lock = new PaddockLockRegistry(closed, "app").obtain("closed");
    assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);
    assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(CannotAcquireLockException.class);
  }

  @Test
  void lostLock_stillExcludesOtherThreadsOfItsProcess() throws Exception {
    Lock lock = here.obtain("local");
    assertThat(lock.tryLock()).isTrue();
    delete("local");
    assertThat(inThread(() -> canLock(lock, Duration.ZERO)).get()).isFalse();
    FutureTask<Boolean> waiter = inThread(() -> canLock(lock, LIMIT));
    assertThat(canLock(there.obtain("local"), LIMIT)).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(waiter.get()).isTrue();
  }

  @Test
  void lock_ofAThreadThatEnded_expires() throws Exception {
    var registry = new PaddockLockRegistry(leases, "app", Duration.ofSeconds(2));
    assertThat(inThread(() -> registry.obtain("orphan").tryLock()).get()).isTrue();
    assertThat(canLock(there.obtain("orphan"), LIMIT)).isTrue();
    assertThat(canLock(registry.obtain("orphan"), LIMIT)).isTrue();
  }

  @Test
  void lock_underContention_hasOneOwner() throws Exception {
    int[] count = {0};
    List<FutureTask<Boolean>> workers =
        Stream.<LockRegistry<?>>of(here, here, there, there)
            .map(registry ->
                inThread(() -> {
                  for (int i = 0; i < 50; i++) {
                    registry.executeLocked(
                        "count",
                        () -> {
                          int before = count[0];
                          assertThat(registry.obtain("count").tryLock()).isTrue();
                          registry.obtain("count").unlock();
                          count[0] = before + 1;
                        });
                  }
                  return true;
                }))
            .toList();
    for (FutureTask<Boolean> worker : workers) {
      assertThat(worker.get()).isTrue();
    }
    assertThat(count[0]).isEqualTo(200);
  }

  @Test
  void interrupt_abortsOnlyLockInterruptibly() {
    Lock lock = here.obtain("interrupt");
    Thread.currentThread().interrupt();
    lock.lock();
    try {
      assertThat(lock.tryLock()).isTrue();
      lock.unlock();
    } finally {
      lock.unlock();
    }
    assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void lockWithATtl_onceExpired_canBeTakenByAnotherInstance_andUnlockThrows() throws Exception {
    DistributedLock lock = distributed("ttl");
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMillis(1))).isTrue();
    assertThat(canLock(there.obtain("ttl"), LIMIT)).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThatIllegalArgumentException().isThrownBy(() -> lock.lock(Duration.ZERO));
  }

  @Test
  void timeToLive_onceOver_letsTheSameThreadLockAgain() throws Exception {
    DistributedLock lock = distributed("again");
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMillis(1))).isTrue();
    assertThat(canLock(there.obtain("again"), LIMIT)).isTrue();
    assertThat(lock.tryLock(LIMIT, ChronoUnit.FOREVER.getDuration())).isTrue();
    lock.unlock();
    assertThat(there.obtain("again").tryLock()).isFalse();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(canLock(there.obtain("again"), Duration.ZERO)).isTrue();
  }

  @Test
  void timeToLive_withRenewalScheduler_isRenewed() throws Exception {
    renewable().setRenewalTaskScheduler(new ThreadPoolTaskScheduler());
    DistributedLock lock = distributed("renewed");
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMillis(1))).isTrue();
    assertThat(canLock(there.obtain("renewed"), Duration.ofMillis(200))).isFalse();
    lock.unlock();
  }

  @Test
  void renewLock_extendsOnlyTheOwnersLock() throws Exception {
    DistributedLock lock = distributed("renew");
    assertThatIllegalStateException().isThrownBy(() -> renewable().renewLock("renew"));
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMinutes(5))).isTrue();
    assertThat(remaining("renew")).isLessThanOrEqualTo(Duration.ofMinutes(5));
    renewable().renewLock("renew");
    assertThat(remaining("renew")).isBetween(Duration.ofMinutes(50), HOUR);
    renewable().renewLock("renew", HOUR.multipliedBy(3));
    assertThat(remaining("renew")).isGreaterThan(HOUR.multipliedBy(2));
    delete("renew");
    assertThatIllegalStateException().isThrownBy(() -> renewable().renewLock("renew"));
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
  }

  @Test
  void renewLock_toAShorterTime_endsTheLockThen() throws Exception {
    DistributedLock lock = distributed("shortened");
    lock.lock(HOUR);
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMillis(1))).isTrue();
    assertThat(canLock(there.obtain("shortened"), Duration.ofMillis(100))).isFalse();
    renewable().renewLock("shortened", Duration.ofMillis(50));
    assertThat(canLock(there.obtain("shortened"), Duration.ofSeconds(10))).isTrue();
  }

  @Test
  void registry_withoutSpringIntegrationsDistributedLockClass_returnsUsablePlainLocks()
      throws Exception {
    ClassLoader version6 =
        new OverridingClassLoader(getClass().getClassLoader()) {
          @Override
          protected boolean isEligibleForOverriding(String name) {
            return name.startsWith("dev.paddock.spring.");
          }

          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals(DistributedLock.class.getName())) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    LockRegistry<?> registry =
        (LockRegistry<?>)
            version6
                .loadClass(PaddockLockRegistry.class.getName())
                .getConstructor(LeaseLock.class, String.class)
                .newInstance(leases, "app");
    assertThat(registry.obtain("old")).isNotInstanceOf(DistributedLock.class);
    assertThat(canLock(registry.obtain("old"), Duration.ZERO)).isTrue();
  }
}
