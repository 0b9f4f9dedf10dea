/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Schedules tasks on the JDK's shared timer thread, so that there is no thread to shut down. */
final class Timers {
  private Timers() {}

  /** Runs a task after a delay. The task must not block. Cancelling the result cancels the task. */
  static Future<?> schedule(Duration delay, Runnable task) {
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    var _ = timer.thenRun(task);
    return timer.completeOnTimeout(true, delay.toNanos(), TimeUnit.NANOSECONDS);
  }
}
