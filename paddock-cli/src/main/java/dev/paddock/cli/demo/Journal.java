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

/** What the workers have reported since the experiment began. Thread-safe. */
final class Journal {
  /**
   * One report.
   *
   * @param process whose
   * @param report what
   */
  record Entry(int process, Report report) {}

  /** In place of the number of a process. */
  static final int COORDINATOR = -1;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition changedBesidesLoads = lock.newCondition();
  private final List<Entry> entries = new ArrayList<>();
  private final @Nullable Consumer<Entry> watcher;
  private long deadlineNanos = System.nanoTime();
  private String activity = "";
  private long limitSeconds;

  /** Makes a journal that nobody watches. */
  Journal() {
    this(null);
  }

  /**
   * Makes a journal.
   *
   * @param watcher is shown each entry as it comes, marks too, by the thread that brings it; null
   *     for nobody
   */
  Journal(@Nullable Consumer<Entry> watcher) {
    this.watcher = watcher;
  }

  /**
   * Forgets everything and sets for how long reports may be awaited.
   *
   * @param doing names what begins, in the message of the exception
   * @param limit how long it may take
   */
  void begin(String doing, Duration limit) {
    lock.lock();
    try {
      entries.clear();
      goOn(doing, limit);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sets anew for how long reports may be awaited, and forgets none.
   *
   * @param doing names what begins, in the message of the exception
   * @param limit how long it may take
   */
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
   * Shows something that the coordinator did, if somebody watches.
   *
   * @param process to which process, or {@link #COORDINATOR}
   * @param lane name of the lane that it belongs to
   * @param kind what
   * @param detail more about it; null if there is no more
   */
  void mark(int process, String lane, String kind, @Nullable String detail) {
    mark(process, lane, kind, WallClock.micros(), detail);
  }

  /**
   * Shows something that the coordinator did a moment ago, if somebody watches.
   *
   * @param process to which process, or {@link #COORDINATOR}
   * @param lane name of the lane that it belongs to
   * @param kind what
   * @param atMicros when
   * @param detail more about it; null if there is no more
   */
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
      // Each entry makes whoever waits look through all of them: marks would be too many.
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

  /**
   * Returns the reports of one type that match.
   *
   * @param <R> the type
   * @param type the type
   * @param matching which ones
   * @return the reports in the order in which they came
   */
  <R extends Report> List<R> all(Class<R> type, Predicate<? super R> matching) {
    return entries().stream()
        .map(Entry::report)
        .filter(type::isInstance)
        .map(type::cast)
        .filter(matching)
        .toList();
  }

  /**
   * Waits until something can be found in the journal.
   *
   * @param <T> type of what is looked for
   * @param what names it in the message of the exception
   * @param find looks for it; gives null as long as it is not there
   * @return what was found
   * @throws DemoException if the time is up, or a worker broke
   * @throws InterruptedException if the thread was interrupted
   */
  <T> T await(String what, Function<List<Entry>, @Nullable T> find) throws InterruptedException {
    return await(what, find, changed);
  }

  /** Like {@link #await}, but does not search the journal again for each of thousands of loads. */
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
