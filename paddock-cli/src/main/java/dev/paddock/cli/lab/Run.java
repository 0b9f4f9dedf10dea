/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.demo.LivePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** One run, and all that it has told so far: listeners may come late. Thread-safe. */
final class Run {
  /** More than any run that a page can draw; what comes after is left out, and that is told. */
  static final int LINES_MAX = 200_000;

  private static final String CUT = "{\"t\":\"cut\"}";
  private static final String STOPPED = "{\"t\":\"stopped\"}";
  private static final String CLOSED = "{\"t\":\"closed\"}";
  private static final String END = "{\"t\":\"end\"}";

  private final String id;
  private final LivePlan plan;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final List<String> lines = new ArrayList<>();
  private boolean over;
  private boolean cancelled;
  private boolean judged;
  private @Nullable Thread runner;

  Run(String id, LivePlan plan) {
    this.id = id;
    this.plan = plan;
  }

  String id() {
    return id;
  }

  LivePlan plan() {
    return plan;
  }

  /**
   * Adds a line.
   *
   * @param line JSON
   */
  void tell(String line) {
    lock.lock();
    try {
      // What came of a run is always told.
      boolean mark = line.startsWith("{\"t\":\"mark\"");
      if (over || (mark && lines.size() > LINES_MAX)) {
        return;
      }
      judged |= line.startsWith("{\"t\":\"row\"");
      lines.add(mark && lines.size() == LINES_MAX ? CUT : line);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Ends it, unless it is over. */
  void end() {
    endWith(null);
  }

  /** Ends it because the lab ends. */
  void endWithLab() {
    endWith(CLOSED);
  }

  private void endWith(@Nullable String reason) {
    lock.lock();
    try {
      if (!over) {
        if (reason != null && !judged) {
          lines.add(reason);
        }
        lines.add(END);
        over = true;
        runner = null;
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  boolean isOver() {
    lock.lock();
    try {
      return over;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Says that this thread runs it.
   *
   * @return false if it was cancelled before
   */
  boolean begin() {
    lock.lock();
    try {
      if (cancelled) {
        return false;
      }
      runner = Thread.currentThread();
      return true;
    } finally {
      lock.unlock();
    }
  }

  boolean isCancelled() {
    lock.lock();
    try {
      return cancelled;
    } finally {
      lock.unlock();
    }
  }

  /** Ends it before its time: at once for who looks on, however long cleaning up takes. */
  void cancel() {
    lock.lock();
    try {
      cancelled = true;
      if (runner != null) {
        runner.interrupt();
      }
      endWith(STOPPED);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns all that has been told so far.
   *
   * @return the lines, JSON each
   */
  List<String> lines() {
    lock.lock();
    try {
      return List.copyOf(lines);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns what has been told, waiting if there is nothing yet.
   *
   * @param from how many lines are known already
   * @param max how many lines at most
   * @param waitMillis how long to wait
   * @return the lines; empty if the time is up; null if there are no more
   * @throws InterruptedException if the thread was interrupted
   */
  @Nullable List<String> next(int from, int max, long waitMillis) throws InterruptedException {
    lock.lock();
    try {
      long left = TimeUnit.MILLISECONDS.toNanos(waitMillis);
      while (lines.size() <= from && !over && left > 0) {
        left = changed.awaitNanos(left);
      }
      if (lines.size() <= from) {
        return over ? null : List.of();
      }
      return List.copyOf(lines.subList(from, Math.min(lines.size(), from + max)));
    } finally {
      lock.unlock();
    }
  }
}
