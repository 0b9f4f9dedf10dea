/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Every lock API reports a lock that was lost before its first renewal. */
@Tag("ci")
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
final class LostLockIT {
  private static final Duration HOUR = Duration.ofHours(1);

  private final RedisServerProcess server = RedisServerProcess.start();
  private final List<LeaseEvent> events = new CopyOnWriteArrayList<>();

  static class Jobs {
    @Leased(value = "lost-leased", waitTime = "10s")
    public void run(Runnable work) {
      work.run();
    }

    @Leased(value = "lost-minimum", atLeastFor = "1h", waitTime = "0s")
    public void runHourly(Runnable work) {
      work.run();
    }
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void lockLostBeforeItsRelease_causesOneWarningAndOneEvent(CapturedOutput output) {
    Contexts.runner(server.port())
        .withPropertyValues("paddock.command-timeout=30s")
        .withBean(LeaseListener.class, () -> events::add)
        .withBean(Jobs.class)
        .run(context -> {
          Jobs jobs = context.getBean(Jobs.class);
          jobs.run(() -> {});
          jobs.run(() -> jobs.run(this::flush));
          jobs.runHourly(this::flush);

          LeaseLock leases = context.getBean(LeaseLock.class);
          SimpleLock shed = shedLock(leases, "lost-shed", HOUR, Duration.ZERO);
          SimpleLock hourly = shedLock(leases, "lost-hourly", HOUR, HOUR);
          Lock lock = new PaddockLockRegistry(leases, "app").obtain("lost-registry");
          lock.lock();
          flush();
          assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
          hourly.unlock();
          shed.unlock();

          SimpleLock overdue =
              shedLock(leases, "lost-overdue", Duration.ofMillis(50), Duration.ZERO);
          await().until(() -> output.getAll().contains("lost-overdue"));
          overdue.unlock();
        });

    for (String api : List.of("leased", "minimum", "shed", "hourly", "registry", "overdue")) {
      String name = "lost-" + api;
      assertThat(events)
          .as(name)
          .filteredOn(event -> event instanceof LeaseEvent.Lost && event.name().endsWith(name))
          .hasSize(1);
      assertThat(output.getAll().lines().filter(line -> line.contains(name)))
          .as(name)
          .singleElement()
          .asString()
          .contains("was lost before its work ended");
    }
  }

  private void flush() {
    server.console().command("FLUSHALL");
  }

  private static SimpleLock shedLock(
      LeaseLock leases, String name, Duration atMost, Duration atLeast) {
    return new PaddockLockProvider(leases)
        .lock(new LockConfiguration(Instant.now(), name, atMost, atLeast))
        .orElseThrow();
  }
}
