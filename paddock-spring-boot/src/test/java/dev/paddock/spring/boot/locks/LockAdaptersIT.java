/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/** The adapters, driven by ShedLock and Spring Integration themselves. */
final class LockAdaptersIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static RedisServerProcess server;
  private static LeaseLock other;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    other = LeaseLock.newBuilder().store(server.uri()).commandTimeout(LIMIT).build();
  }

  @AfterAll
  static void stop() {
    other.close();
    server.close();
  }

  private static LeaseInspection.Node stored(String name) {
    return other.inspect(name).join().nodes().get(0);
  }

  private static void lose(Lease lease) {
    server.console().command("DEL", StoredForm.leaseKey(lease.name()));
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.LOST);
  }

  @EnableSchedulerLock(defaultLockAtMostFor = "10m")
  static class Report {
    @SchedulerLock(name = "report")
    public void run(Runnable body) {
      body.run();
    }
  }

  @Test
  void schedulerLock_isExclusiveExtendableAndExposesItsFencingToken() {
    new ApplicationContextRunner()
        .withBean(Report.class)
        .withBean(LockProvider.class, () -> new PaddockLockProvider(other, "shop:"))
        .run(context -> {
          Report report = context.getBean(Report.class);
          AtomicInteger runs = new AtomicInteger();
          report.run(runs::incrementAndGet);
          report.run(() -> {
            runs.incrementAndGet();
            LockAssert.assertLocked();
            CompletableFuture.runAsync(() -> report.run(runs::incrementAndGet)).join();
            LockExtender.extendActiveLock(Duration.ofDays(7), Duration.ofMinutes(5));
            assertThat(stored("shop:report").remaining()).isGreaterThan(Duration.ofHours(23));
            assertThat(CurrentLease.get().orElseThrow().fencingToken())
                .isEqualTo(stored("shop:report").token());
          });
          report.run(runs::incrementAndGet);
          assertThat(runs).hasValue(2);
          assertThat(stored("shop:report").remaining())
              .isBetween(Duration.ofMinutes(3), Duration.ofMinutes(5));
          assertThat(CurrentLease.get()).isEmpty();
        });
  }

  @Test
  void leaderInitiator_stepsDownOnALostLease_andHandsOverOnStop() throws Exception {
    BlockingQueue<Lease> terms = new LinkedBlockingQueue<>();
    AtomicInteger revoked = new AtomicInteger();
    Supplier<LockRegistryLeaderInitiator> started =
        () -> {
          var initiator =
              new LockRegistryLeaderInitiator(
                  new PaddockLockRegistry(other, "app"),
                  new DefaultCandidate() {
                    @Override
                    public void onGranted(Context context) {
                      terms.add(CurrentLease.get().orElseThrow());
                    }

                    @Override
                    public void onRevoked(Context context) {
                      revoked.incrementAndGet();
                    }
                  });
          initiator.setHeartBeatMillis(20);
          initiator.start();
          return initiator;
        };
    var first = started.get();
    Lease lost = terms.poll(30, TimeUnit.SECONDS);
    lose(lost);
    Lease regained = terms.poll(30, TimeUnit.SECONDS);
    assertThat(revoked).hasValue(1);
    var second = started.get();
    first.stop();
    Lease next = terms.poll(30, TimeUnit.SECONDS);
    second.stop();
    assertThat(regained.isValid()).isFalse();
    assertThat(regained.fencingToken()).isStrictlyBetween(lost.fencingToken(), next.fencingToken());
  }

  @Test
  void registryLock_isReentrantThreadOwnedAndReportsLoss() {
    PaddockLockRegistry registry = new PaddockLockRegistry(other, "app");
    Lock lock = registry.obtain("order");
    assertThat(lock.tryLock()).isTrue();
    assertThat(registry.obtain("order").tryLock()).isTrue();
    lock.unlock();
    assertThat(CompletableFuture.supplyAsync(lock::tryLock).join()).isFalse();
    assertThatThrownBy(CompletableFuture.runAsync(lock::unlock)::join)
        .hasCauseInstanceOf(IllegalMonitorStateException.class);
    lose(CurrentLease.get().orElseThrow());
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(CurrentLease.get()).isEmpty();
  }
}
