/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import dev.paddock.spi.Environment;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs each task on a new thread, which is virtual unless the application keeps every carrier busy.
 *
 * <p>The JVM never preempts a virtual thread, so a few that compute can keep all others from
 * starting. A task is therefore not bound to a thread. It waits in a queue, and platform threads
 * take the queue over until a virtual thread runs again. No thread runs a second task, which could
 * see the thread-locals that the first one has left behind.
 *
 * <p>A pool of platform threads would not do, because tasks may block. The first task waits up to
 * 100 ms for the takeover, and one that has blocked on a virtual thread still needs a carrier.
 */
public final class TaskThreads implements Executor {
  private static final long PATIENCE_NANOS = 50_000_000L;
  private static final int MAX_PLATFORM_THREADS = 256;

  private final Environment timers;
  private final ThreadFactory virtualThreads;
  private final ThreadFactory platformThreads;
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private final Semaphore platformPermits = new Semaphore(MAX_PLATFORM_THREADS);
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  /** Whether a virtual thread has begun to run since the last check. */
  private volatile boolean sawCarrier;

  private volatile boolean starved;
  private volatile boolean closed;

  public TaskThreads(
      Environment timers, ThreadFactory virtualThreads, ThreadFactory platformThreads) {
    this.timers = timers;
    this.virtualThreads = virtualThreads;
    this.platformThreads = platformThreads;
  }

  @Override
  public void execute(Runnable task) {
    if (closed) {
      throw new RejectedExecutionException("the environment is closed");
    }
    waiting.add(task);
    if (!startPlatformThreadIfStarved()) {
      startVirtualThread();
      scheduleCheck();
    }
  }

  /** Rejects further tasks. Those that have been accepted still run. */
  public void close() {
    closed = true;
  }

  private void startVirtualThread() {
    virtualThreads
        .newThread(() -> {
          sawCarrier = true;
          starved = false;
          Runnable task = waiting.poll();
          if (task != null) {
            task.run();
          }
        })
        .start();
  }

  private boolean startPlatformThreadIfStarved() {
    if (!starved || waiting.isEmpty() || !platformPermits.tryAcquire()) {
      return false;
    }
    try {
      platformThreads.newThread(this::runOnPlatformThread).start();
      return true;
    } catch (OutOfMemoryError _) {
      // The process may have no more threads. The tasks stay queued for the next check.
      platformPermits.release();
      return false;
    }
  }

  /**
   * Runs one task. It passes the queue on first, since the task may block, and again at the end.
   */
  private void runOnPlatformThread() {
    try {
      Runnable task = waiting.poll();
      if (task != null) {
        startPlatformThreadIfStarved();
        task.run();
      }
    } finally {
      platformPermits.release();
      startPlatformThreadIfStarved();
    }
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      sawCarrier = false;
      try {
        var _ = timers.schedule(this::check, PATIENCE_NANOS);
      } catch (RejectedExecutionException _) {
        // The environment has just closed. The task's virtual thread still runs it.
      }
    }
  }

  private void check() {
    boolean stalled = !sawCarrier;
    checkScheduled.set(false);
    if (waiting.isEmpty()) {
      return;
    }
    if (stalled && !starved) {
      starved = true;
      // The earlier virtual threads may all have run by now, and one must end the starvation.
      startVirtualThread();
    }
    startPlatformThreadIfStarved();
    scheduleCheck();
  }
}
