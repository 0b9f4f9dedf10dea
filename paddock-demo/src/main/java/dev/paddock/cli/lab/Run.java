/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.demo.LiveEvent;
import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.process.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** One run of an experiment. Keeps its events for clients that connect late. Thread-safe. */
final class Run {
  /**
   * The number of events after which further timeline events are dropped, because the page cannot
   * draw more. {@link #TRUNCATED_EVENT} tells the page that events are missing.
   */
  static final int MAX_EVENTS = 200_000;

  private static final String TRUNCATED_EVENT = "{\"t\":\"cut\"}";
  private static final String STOPPED_EVENT = "{\"t\":\"stopped\"}";
  private static final String CLOSED_EVENT = "{\"t\":\"closed\"}";
  private static final String END_EVENT = "{\"t\":\"end\"}";

  private final String id;
  private final LivePlan plan;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final List<String> lines = new ArrayList<>();
  private boolean finished;
  private boolean cancelled;
  private boolean hasResult;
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

  void publish(LiveEvent event) {
    String line = Json.write(event);
    lock.lock();
    try {
      // At the size limit, drop only timeline events, so that the result is never lost.
      boolean mark = event.t().equals("mark");
      if (finished || (mark && lines.size() > MAX_EVENTS)) {
        return;
      }
      hasResult |= event.t().equals("row");
      lines.add(mark && lines.size() == MAX_EVENTS ? TRUNCATED_EVENT : line);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void end() {
    endWith(null);
  }

  void endOnShutdown() {
    endWith(CLOSED_EVENT);
  }

  private void endWith(@Nullable String reason) {
    lock.lock();
    try {
      if (!finished) {
        if (reason != null && !hasResult) {
          lines.add(reason);
        }
        lines.add(END_EVENT);
        finished = true;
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
      return finished;
    } finally {
      lock.unlock();
    }
  }

  /** Registers the current thread as the runner. Returns false if the run was already canceled. */
  boolean tryBegin() {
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

  /** Cancels the run. Clients see it end immediately, even if cleanup takes longer. */
  void cancel() {
    lock.lock();
    try {
      cancelled = true;
      if (runner != null) {
        runner.interrupt();
      }
      endWith(STOPPED_EVENT);
    } finally {
      lock.unlock();
    }
  }

  List<String> lines() {
    lock.lock();
    try {
      return List.copyOf(lines);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns up to {@code max} events starting at index {@code from}, waiting if there are none yet.
   * Returns an empty list on timeout, or null if the run is over and has no more events.
   */
  @Nullable List<String> awaitEvents(int from, int max, long waitMillis)
      throws InterruptedException {
    lock.lock();
    try {
      long left = TimeUnit.MILLISECONDS.toNanos(waitMillis);
      while (lines.size() <= from && !finished && left > 0) {
        left = changed.awaitNanos(left);
      }
      if (lines.size() <= from) {
        return finished ? null : List.of();
      }
      return List.copyOf(lines.subList(from, Math.min(lines.size(), from + max)));
    } finally {
      lock.unlock();
    }
  }
}
