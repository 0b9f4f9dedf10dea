/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;

/** The ways to run a job under a lock. */
enum JobRunner {
  LEASED {
    @Override
    Job open(String uri, String id, LeaseOptions options) {
      Application application =
          new Application()
              .with("spring.cache.type", "none")
              .with("paddock.leases.uri", uri)
              .with("paddock.leases.lease-time", options.leaseTime().toString())
              .with("paddock.leases.renew-for", String.valueOf(options.holdTimeMax()));
      application.context.register(LeasedJob.class);
      LeasedJob job = application.start().context.getBean(LeasedJob.class);
      return new Job(
          application.context.getBean(LeaseLock.class), application, work -> job.run(id, work));
    }
  },

  RUN_IF_ACQUIRED {
    @Override
    Job open(String uri, String id, LeaseOptions options) {
      LeaseLock lock = connect(uri);
      return new Job(lock, lock, work -> lock.runIfAcquired(lockName(id), options, work::accept));
    }
  },

  ASYNC {
    @Override
    Job open(String uri, String id, LeaseOptions options) {
      LeaseLock lock = connect(uri);
      return new Job(
          lock,
          lock,
          work ->
              lock.callIfAcquiredAsync(
                      lockName(id),
                      options,
                      lease -> Application.inBackground(() -> work.accept(lease)))
                  .join());
    }
  },

  SHEDLOCK {
    @Override
    Job open(String uri, String id, LeaseOptions options) {
      LeaseLock lock = connect(uri);
      LockProvider provider = new PaddockLockProvider(lock);
      Duration time = options.leaseTime();
      return new Job(
          lock,
          lock,
          work ->
              provider
                  .lock(new LockConfiguration(Instant.now(), lockName(id), time, Duration.ZERO))
                  .ifPresent(held -> extendDuring(work, held, time)));
    }

    // Extends the lock beside the work, as ShedLock's KeepAliveLockProvider does.
    private void extendDuring(Consumer<Lease> work, SimpleLock first, Duration time) {
      Lease lease = CurrentLease.get().orElseThrow();
      CompletableFuture<?> running = Application.inBackground(() -> work.accept(lease));
      Optional<SimpleLock> held = Optional.of(first);
      while (!running.isDone()) {
        held = held.flatMap(lock -> lock.extend(time, Duration.ZERO));
        running.copy().completeOnTimeout(null, time.toMillis() / 3, TimeUnit.MILLISECONDS).join();
      }
      held.ifPresent(SimpleLock::unlock);
    }
  },

  /** The usual ShedLock job, whose lock is long enough to need no extension. */
  SHEDLOCK_UNEXTENDED {
    @Override
    Job open(String uri, String id, LeaseOptions options) {
      LeaseLock lock = connect(uri);
      LockingTaskExecutor executor = new DefaultLockingTaskExecutor(new PaddockLockProvider(lock));
      Duration atMost = options.holdTimeMax();
      return new Job(
          lock,
          lock,
          work ->
              executor.executeWithLock(
                  (Runnable) () -> work.accept(CurrentLease.get().orElseThrow()),
                  new LockConfiguration(Instant.now(), lockName(id), atMost, Duration.ZERO)));
    }
  };

  /** One instance's job. {@code runner} blocks until the work has ended or was skipped. */
  record Job(LeaseLock lock, AutoCloseable instance, Consumer<Consumer<Lease>> runner) {}

  static class LeasedJob {
    @Leased(value = "job", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
    public void run(String id, Consumer<Lease> work) {
      work.accept(CurrentLease.get().orElseThrow());
    }
  }

  abstract Job open(String uri, String id, LeaseOptions options);

  static String lockName(String id) {
    return "job:" + id;
  }

  static LeaseLock connect(String uri) {
    // Many cells connect at once, which can outlast the default on a small machine.
    return LeaseLock.newBuilder().store(uri).connectTimeout(Duration.ofMinutes(1)).build();
  }
}
