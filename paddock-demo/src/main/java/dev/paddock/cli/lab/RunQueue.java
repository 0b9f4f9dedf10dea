/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.demo.LiveDemo;
import dev.paddock.cli.demo.LiveEvent;
import dev.paddock.cli.demo.LivePlan;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Executes runs one at a time, because competing for CPU would distort their results. Thread-safe.
 */
final class RunQueue implements AutoCloseable {
  private static final int MAX_RETAINED_RUNS = 12;

  private static final int MAX_QUEUED = 4;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 30;

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Run> runsById = new LinkedHashMap<>();
  private final LiveDemo demo = new LiveDemo();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final ThreadPoolExecutor runner =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_QUEUED),
          task -> new Thread(task, "paddock-lab-runner"));
  private long lastId;

  static final class FullException extends Exception {
    private static final long serialVersionUID = 1;

    FullException() {
      super("too many runs are waiting: at most " + MAX_QUEUED + "; wait until one is over");
    }
  }

  private final class Task implements Runnable {
    private final Run run;

    Task(Run run) {
      this.run = run;
    }

    @Override
    public void run() {
      execute(run);
    }
  }

  /** Queues a run, or throws {@link IllegalArgumentException} if the plan is invalid. */
  Run submit(LivePlan plan) throws FullException {
    plan.validate();
    lock.lock();
    try {
      // Free the places of the runs that were stopped while they waited.
      runner.getQueue().removeIf(task -> task instanceof Task queued && queued.run.isOver());
      Run run = new Run(Long.toString(++lastId), plan);
      if (runsById.values().stream().anyMatch(each -> !each.isOver())) {
        run.publish(new LiveEvent.Message("progress", "Waiting for another page's run."));
      }
      runner.execute(new Task(run));
      runsById.put(run.id(), run);
      evictOldRuns();
      return run;
    } catch (RejectedExecutionException e) {
      FullException full = new FullException();
      full.initCause(e);
      throw full;
    } finally {
      lock.unlock();
    }
  }

  private void evictOldRuns() {
    var each = runsById.values().iterator();
    int over = runsById.size() - MAX_RETAINED_RUNS;
    while (over > 0 && each.hasNext()) {
      if (each.next().isOver()) {
        each.remove();
      }
      over--;
    }
  }

  private void execute(Run run) {
    try {
      if (run.tryBegin()) {
        demo.run(run.plan(), run::publish, run::isCancelled);
      }
    } catch (InterruptedException e) {
      if (closed.get() || !run.isCancelled()) {
        // The lab is shutting down. If the run was not canceled, assume so even before close() has
        // run, because Ctrl-C may stop the workers first.
        run.endOnShutdown();
        Thread.currentThread().interrupt();
      }
      // If the user canceled only this run, the thread continues with the next run.
    } catch (RuntimeException e) {
      run.publish(new LiveEvent.Message("error", "failed: " + e));
    } finally {
      run.end();
    }
  }

  @Nullable Run find(String id) {
    lock.lock();
    try {
      return runsById.get(id);
    } finally {
      lock.unlock();
    }
  }

  void notifyShutdown() {
    lock.lock();
    try {
      runsById.values().forEach(Run::endOnShutdown);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    closed.set(true);
    lock.lock();
    try {
      runsById.values().forEach(Run::cancel);
    } finally {
      lock.unlock();
    }
    runner.shutdownNow();
    boolean ended = false;
    try {
      ended = runner.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (ended) {
      demo.close();
    }
  }
}
