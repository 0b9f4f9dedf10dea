/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.demo.LiveDemo;
import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.process.Json;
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
final class Runs implements AutoCloseable {
  /** The number of recent runs to keep in memory. */
  private static final int KEPT_MAX = 12;

  private static final int WAITING_MAX = 4;
  private static final long END_SECONDS = 30;

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Run> all = new LinkedHashMap<>();
  private final LiveDemo demo = new LiveDemo();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final ThreadPoolExecutor runner =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(WAITING_MAX),
          task -> new Thread(task, "paddock-lab-runner"));
  private long last;

  /** Thrown when the queue of runs is full. */
  static final class FullException extends Exception {
    private static final long serialVersionUID = 1;

    FullException() {
      super("too many runs are waiting: at most " + WAITING_MAX + "; wait until one is over");
    }
  }

  /**
   * Queues a run.
   *
   * @throws IllegalArgumentException if the plan is invalid
   */
  Run begin(LivePlan plan) throws FullException {
    plan.check();
    lock.lock();
    try {
      Run run = new Run(Long.toString(++last), plan);
      if (all.values().stream().anyMatch(each -> !each.isOver())) {
        run.tell(Json.write(Map.of("t", "progress", "text", "Waiting for another page's run.")));
      }
      runner.execute(() -> run(run));
      all.put(run.id(), run);
      forgetOld();
      return run;
    } catch (RejectedExecutionException e) {
      FullException full = new FullException();
      full.initCause(e);
      throw full;
    } finally {
      lock.unlock();
    }
  }

  private void forgetOld() {
    var each = all.values().iterator();
    int over = all.size() - KEPT_MAX;
    while (over > 0 && each.hasNext()) {
      if (each.next().isOver()) {
        each.remove();
      }
      over--;
    }
  }

  private void run(Run run) {
    try {
      if (run.begin()) {
        demo.run(run.plan(), run::tell, run::isCancelled);
      }
    } catch (InterruptedException e) {
      if (closed.get() || !run.isCancelled()) {
        // After Ctrl-C, the workers may exit before close() is called.
        run.endWithLab();
        Thread.currentThread().interrupt();
      }
      // Otherwise only this run was canceled, and the thread continues with the next.
    } catch (RuntimeException e) {
      run.tell(error("failed: " + e));
    } finally {
      run.end();
    }
  }

  private static String error(String text) {
    return Json.write(Map.of("t", "error", "text", text));
  }

  @Nullable Run find(String id) {
    lock.lock();
    try {
      return all.get(id);
    } finally {
      lock.unlock();
    }
  }

  /** Notifies all clients that the lab is shutting down. */
  void sayGoodbye() {
    lock.lock();
    try {
      all.values().forEach(Run::endWithLab);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    closed.set(true);
    lock.lock();
    try {
      all.values().forEach(Run::cancel);
    } finally {
      lock.unlock();
    }
    runner.shutdownNow();
    boolean ended = false;
    try {
      ended = runner.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (ended) {
      demo.close();
    }
  }
}
