/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.testkit.internal.WallClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the workers' messages during an experiment and lets the coordinator wait for them.
 * Thread-safe.
 */
final class Journal {
  /** A message and the number of the process that sent it. */
  record Entry(int process, Report report) {}

  /** The process number used for the coordinator's own events. */
  static final int COORDINATOR = -1;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition changedBesidesLoads = lock.newCondition();
  private final List<Entry> entries = new ArrayList<>();
  private final @Nullable Consumer<Entry> watcher;
  private long deadlineNanos = System.nanoTime();
  private String activity = "";
  private long limitSeconds;

  Journal() {
    this(null);
  }

  /** Creates a journal whose optional watcher receives every entry, on the thread that adds it. */
  Journal(@Nullable Consumer<Entry> watcher) {
    this.watcher = watcher;
  }

  /** Clears the journal and calls {@link #goOn}. */
  void begin(String doing, Duration limit) {
    lock.lock();
    try {
      entries.clear();
      goOn(doing, limit);
    } finally {
      lock.unlock();
    }
  }

  /** Sets a new deadline for waits. {@code doing} names the phase in the timeout message. */
  void goOn(String doing, Duration limit) {
    lock.lock();
    try {
      activity = doing;
      limitSeconds = limit.toSeconds();
      deadlineNanos = System.nanoTime() + limit.toNanos();
    } finally {
      lock.unlock();
    }
  }

  boolean isWatched() {
    return watcher != null;
  }

  /**
   * Adds an action of the coordinator to the lab's timeline, if the run is being watched.
   *
   * @param process the affected worker, or {@link #COORDINATOR}
   * @param lane the row of the timeline
   */
  void mark(int process, String lane, String kind, @Nullable String detail) {
    mark(process, lane, kind, WallClock.micros(), detail);
  }

  void mark(int process, String lane, String kind, long atMicros, @Nullable String detail) {
    if (isWatched()) {
      add(process, new Report.Mark(lane, kind, atMicros, 0, 0, detail));
    }
  }

  void add(int process, Report report) {
    if (watcher != null) {
      watcher.accept(new Entry(process, report));
    }
    if (report instanceof Report.Mark) {
      // Timeline events are too frequent to keep, because waiters search the whole journal after
      // each entry.
      return;
    }
    lock.lock();
    try {
      entries.add(new Entry(process, report));
      changed.signalAll();
      if (!(report instanceof Report.LoadBegan || report instanceof Report.LoadEnded)) {
        changedBesidesLoads.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  List<Entry> entries() {
    lock.lock();
    try {
      return List.copyOf(entries);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the matching messages of one type, in order of arrival. */
  <R extends Report> List<R> all(Class<R> type, Predicate<? super R> matching) {
    return entries().stream()
        .map(Entry::report)
        .filter(type::isInstance)
        .map(type::cast)
        .filter(matching)
        .toList();
  }

  /**
   * Waits until {@code find} returns a non-null result, and returns it.
   *
   * @param what describes the awaited event in error messages
   * @throws DemoException if the deadline passes or a worker fails
   */
  <T> T await(String what, Function<List<Entry>, @Nullable T> find) throws InterruptedException {
    return await(what, find, changed);
  }

  /** Like {@link #await}, but is not woken by load events, of which there can be thousands. */
  <T> T awaitBesidesLoads(String what, Function<List<Entry>, @Nullable T> find)
      throws InterruptedException {
    return await(what, find, changedBesidesLoads);
  }

  private <T> T await(String what, Function<List<Entry>, @Nullable T> find, Condition wakeUp)
      throws InterruptedException {
    lock.lock();
    try {
      while (true) {
        T found = find.apply(List.copyOf(entries));
        if (found != null) {
          return found;
        }
        checkProgress(what);
        boolean inTime = wakeUp.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (!inTime) {
          deadlineNanos = System.nanoTime();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Throws a {@link DemoException} if a process has failed or the time limit has passed. */
  void checkProgress(String what) {
    lock.lock();
    try {
      refuseTrouble(what);
      if (deadlineNanos - System.nanoTime() <= 0) {
        throw new DemoException(
            activity
                + " timed out after "
                + limitSeconds
                + " s: still no "
                + what
                + "; try fewer --processes or --callers");
      }
    } finally {
      lock.unlock();
    }
  }

  private void refuseTrouble(String what) {
    for (Entry entry : entries) {
      if (entry.report() instanceof Report.Trouble trouble) {
        throw new DemoException(
            "process " + entry.process() + " failed before " + what + ": " + trouble.message());
      }
      if (entry.report() instanceof Report.Gone) {
        throw new DemoException("process " + entry.process() + " ended before " + what);
      }
    }
  }
}
