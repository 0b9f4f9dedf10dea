/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;

public final class ScheduledJobAssertions {
  private static final int INSTANCE_COUNT = 3;
  private static final int JOB_COUNT = 50;
  private static final int MAX_WARM_UP_ATTEMPTS = 30;

  private ScheduledJobAssertions() {}

  /** Checks that exactly one instance runs each job. {@code connect} opens an instance's lock. */
  public static void assertRunsOnce(Supplier<LeaseLock> connect) throws Exception {
    List<LeaseLock> instances = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(INSTANCE_COUNT);
    try {
      for (int i = 0; i < INSTANCE_COUNT; i++) {
        instances.add(connect.get());
        warmUp(instances.get(i), "warm-up-" + i);
      }
      for (int round = 0; round < JOB_COUNT; round++) {
        assertThat(countRuns(instances, threads, "job-" + round))
            .as("runs of job %d", round)
            .isOne();
      }
    } finally {
      threads.shutdownNow();
      instances.forEach(LeaseLock::close);
    }
  }

  /** Acquires a lock with retries, because class loading can make the first attempts time out. */
  private static void warmUp(LeaseLock lock, String name) {
    for (int tries = 1; ; tries++) {
      try {
        lock.runIfAcquired(name + "-" + tries, LeaseOptions.defaults(), lease -> {});
        return;
      } catch (StoreException e) {
        if (tries == MAX_WARM_UP_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static int countRuns(List<LeaseLock> instances, ExecutorService threads, String job)
      throws Exception {
    CyclicBarrier tick = new CyclicBarrier(INSTANCE_COUNT);
    CountDownLatch answered = new CountDownLatch(INSTANCE_COUNT);
    List<Callable<Boolean>> starts = new ArrayList<>();
    for (LeaseLock lock : instances) {
      starts.add(() -> {
        tick.await();
        try {
          return lock.runIfAcquired(
                  job,
                  LeaseOptions.defaults(),
                  // Hold the lock until every other instance has finished its attempt.
                  lease -> {
                    answered.countDown();
                    answered.await();
                  })
              .ran();
        } finally {
          answered.countDown();
        }
      });
    }
    int runs = 0;
    for (Future<Boolean> ran : threads.invokeAll(starts)) {
      runs += ran.get() ? 1 : 0;
    }
    return runs;
  }
}
