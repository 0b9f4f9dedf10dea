/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.concurrent.Executor;

/**
 * Supplies Paddock with clocks, timers, an executor and randomness.
 *
 * <p>The default uses the system clocks and real threads. {@code VirtualEnvironment} in {@code
 * paddock-testkit} runs in virtual time, so that one thread can simulate many processes
 * deterministically. Implementations must be thread-safe.
 */
public interface Environment {

  /**
   * Returns the monotonic clock in nanoseconds, like {@link System#nanoTime()}. The clock must keep
   * running while the process is paused, so that a holder notices that its lease has expired.
   */
  long nanoTime();

  /**
   * Returns the wall clock in milliseconds since 1970. Shared timestamps come from the store's
   * clock instead. Locks use the wall clock in addition to the monotonic one to detect that a lease
   * has expired.
   */
  long wallMillis();

  /**
   * Runs a short task once after a delay. The task runs on a timer thread and must not block or
   * throw. If it does throw, the exception goes to the thread's uncaught exception handler.
   *
   * @param delayNanos the delay; zero or less means as soon as possible
   * @return a handle for cancelling the task
   */
  Timer schedule(Runnable task, long delayNanos);

  /**
   * Returns the executor for slow work and user code, such as background refreshes, asynchronous
   * calls and callbacks.
   *
   * @return an executor that never runs a task on the calling thread, and rejects tasks only after
   *     it is shut down
   */
  Executor executor();

  /**
   * Returns 64 uniformly distributed random bits. Lease owners and epochs are built from them, so
   * different processes must not produce the same sequence.
   */
  long randomLong();

  /** Returns a uniform random number in [0, 1) for jitter. It need not be unpredictable. */
  default double randomUnit() {
    return (randomLong() >>> 11) * 0x1.0p-53;
  }

  /** Stops the threads that this environment started. Calling it again has no effect. */
  void close();

  @FunctionalInterface
  interface Timer {
    /**
     * Cancels the task unless it has already started. It is idempotent and thread-safe, and never
     * blocks.
     */
    void cancel();
  }
}
