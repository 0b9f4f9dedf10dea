/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.DemoException;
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
public final class Journal {
  public record Entry(int process, WorkerMessage message) {}

  public static final int COORDINATOR = -1;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition nonLoadEntryAdded = lock.newCondition();
  private final List<Entry> entries = new ArrayList<>();
  private final @Nullable Consumer<Entry> watcher;
  private long deadlineNanos = System.nanoTime();
  private String currentPhase = "";
  private long timeoutSeconds;

  public Journal() {
    this(null);
  }

  /** Creates a journal whose optional watcher receives every entry, on the thread that adds it. */
  public Journal(@Nullable Consumer<Entry> watcher) {
    this.watcher = watcher;
  }

  public void reset(String phase, Duration limit) {
    lock.lock();
    try {
      entries.clear();
      startPhase(phase, limit);
    } finally {
      lock.unlock();
    }
  }

  /** Sets a new deadline for waits. {@code phase} names the phase in the timeout message. */
  public void startPhase(String phase, Duration limit) {
    lock.lock();
    try {
      currentPhase = phase;
      timeoutSeconds = limit.toSeconds();
      deadlineNanos = System.nanoTime() + limit.toNanos();
    } finally {
      lock.unlock();
    }
  }

  public boolean isWatched() {
    return watcher != null;
  }

  /**
   * Adds an action of the coordinator to the lab's timeline, if the run is being watched.
   *
   * @param process the affected worker, or {@link #COORDINATOR}
   * @param lane the row of the timeline
   */
  public void addToTimeline(int process, String lane, String kind, @Nullable String detail) {
    addToTimeline(process, lane, kind, WallClock.nowMicros(), detail);
  }

  public void addToTimeline(
      int process, String lane, String kind, long atMicros, @Nullable String detail) {
    if (isWatched()) {
      add(process, new WorkerMessage.TimelineEvent(lane, kind, atMicros, 0, 0, detail));
    }
  }

  public void add(int process, WorkerMessage message) {
    if (watcher != null) {
      watcher.accept(new Entry(process, message));
    }
    if (message instanceof WorkerMessage.TimelineEvent) {
      // Do not store timeline events. They are frequent, and each stored entry makes the threads in
      // await() search the whole journal again.
      return;
    }
    lock.lock();
    try {
      entries.add(new Entry(process, message));
      changed.signalAll();
      if (!(message instanceof WorkerMessage.LoadBegan
          || message instanceof WorkerMessage.LoadEnded)) {
        nonLoadEntryAdded.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  public List<Entry> entries() {
    lock.lock();
    try {
      return List.copyOf(entries);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the matching messages of one type, in order of arrival. */
  public <R extends WorkerMessage> List<R> findAll(Class<R> type, Predicate<? super R> matching) {
    return entries().stream()
        .map(Entry::message)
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
  public <T> T await(String what, Function<List<Entry>, @Nullable T> find)
      throws InterruptedException {
    return await(what, find, changed);
  }

  /** Like {@link #await}, but is not woken by load events, of which there can be thousands. */
  public <T> T awaitIgnoringLoads(String what, Function<List<Entry>, @Nullable T> find)
      throws InterruptedException {
    return await(what, find, nonLoadEntryAdded);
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
        throwIfFailedOrTimedOut(what);
        boolean inTime = wakeUp.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (!inTime) {
          deadlineNanos = System.nanoTime();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  public void throwIfFailedOrTimedOut(String what) {
    lock.lock();
    try {
      throwIfWorkerFailed(what);
      if (deadlineNanos - System.nanoTime() <= 0) {
        throw new DemoException(
            currentPhase
                + " timed out after "
                + timeoutSeconds
                + " s: still no "
                + what
                + "; try fewer processes or callers");
      }
    } finally {
      lock.unlock();
    }
  }

  private void throwIfWorkerFailed(String what) {
    for (Entry entry : entries) {
      if (entry.message() instanceof WorkerMessage.Failed trouble) {
        throw new DemoException(
            "process " + entry.process() + " failed before " + what + ": " + trouble.message());
      }
      if (entry.message() instanceof WorkerMessage.Exited) {
        throw new DemoException("process " + entry.process() + " ended before " + what);
      }
    }
  }
}
