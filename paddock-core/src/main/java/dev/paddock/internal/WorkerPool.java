/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs potentially blocking tasks, using a bounded number of platform threads.
 *
 * <p>Only one worker starts at a time, and it starts the next only if tasks are still queued. A
 * burst of short tasks therefore needs few threads, and a blocked task delays no other. If every
 * worker is blocked, reserve workers run the newest tasks first, because those are the ones that
 * nested calls wait for.
 */
final class WorkerPool implements Executor {
  private static final int MAX_RESERVE_WORKERS = 256;

  private final ConcurrentLinkedDeque<Runnable> queue = new ConcurrentLinkedDeque<>();
  private final AtomicBoolean workerStarting = new AtomicBoolean();
  private final AtomicBoolean stallCheckScheduled = new AtomicBoolean();
  private final AtomicInteger workerCount = new AtomicInteger();
  private final ExecutorService threadPool;
  private final Executor stallCheckScheduler;
  private final int maxWorkers;

  WorkerPool(ExecutorService threadPool, Executor stallCheckScheduler, int maxWorkers) {
    this.threadPool = threadPool;
    this.stallCheckScheduler = stallCheckScheduler;
    this.maxWorkers = maxWorkers;
  }

  @Override
  public void execute(Runnable task) {
    if (threadPool.isShutdown()) {
      throw new RejectedExecutionException("the executor is shut down");
    }
    queue.add(task);
    if (!ensureWorker() && queue.removeLastOccurrence(task)) {
      throw new RejectedExecutionException("the executor is shut down");
    }
  }

  /** Makes sure that queued tasks get a worker. Returns false if a shutdown prevents that. */
  private boolean ensureWorker() {
    try {
      if (workerCount.get() >= maxWorkers) {
        scheduleStallCheck();
      } else if (!workerStarting.get() && workerStarting.compareAndSet(false, true)) {
        start(false);
      }
      return true;
    } catch (RejectedExecutionException e) {
      workerStarting.set(false);
      return false;
    }
  }

  private void scheduleStallCheck() {
    Runnable oldest = queue.peek();
    if (oldest != null && stallCheckScheduled.compareAndSet(false, true)) {
      stallCheckScheduler.execute(() -> {
        stallCheckScheduled.set(false);
        if (oldest.equals(queue.peek()) && workerCount.get() < maxWorkers + MAX_RESERVE_WORKERS) {
          start(true);
        }
        ensureWorker();
      });
    }
  }

  private void start(boolean reserve) {
    workerCount.incrementAndGet();
    threadPool.execute(() -> runQueuedTasks(reserve));
  }

  private void runQueuedTasks(boolean reserve) {
    if (!reserve) {
      workerStarting.set(false);
    }
    try {
      Runnable task;
      while ((task = reserve ? queue.pollLast() : queue.poll()) != null) {
        if (!queue.isEmpty()) {
          ensureWorker();
        }
        task.run();
        // Clear the interrupt flag, so that it does not affect the next task.
        Thread.interrupted();
      }
    } finally {
      workerCount.decrementAndGet();
      if (!queue.isEmpty()) {
        ensureWorker();
      }
    }
  }
}
