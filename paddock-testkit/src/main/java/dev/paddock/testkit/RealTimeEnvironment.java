/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.Environment;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * An {@link Environment} in real time, for testing a store without a {@code Paddock}. It uses the
 * system clocks, one timer thread and an executor of daemon threads.
 *
 * <p>This class is thread-safe. {@link #close()} stops its threads.
 *
 * @since 0.1.0
 */
public final class RealTimeEnvironment implements Environment {
  private final SecureRandom random = new SecureRandom();
  private final ScheduledThreadPoolExecutor scheduler =
      new ScheduledThreadPoolExecutor(1, newDaemonFactory("paddock-test-timer"));
  private final ExecutorService executor =
      Executors.newCachedThreadPool(newDaemonFactory("paddock-test-worker"));

  private RealTimeEnvironment() {
    scheduler.setRemoveOnCancelPolicy(true);
    scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Creates an environment, whose threads start on demand. */
  public static RealTimeEnvironment create() {
    return new RealTimeEnvironment();
  }

  private static ThreadFactory newDaemonFactory(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    requireNonNull(task, "task");
    Future<?> future = scheduler.schedule(task, Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
    return () -> future.cancel(false);
  }

  @Override
  public Executor executor() {
    return executor;
  }

  @Override
  public long randomLong() {
    return random.nextLong();
  }

  @Override
  public void close() {
    scheduler.shutdown();
    executor.shutdown();
  }
}
