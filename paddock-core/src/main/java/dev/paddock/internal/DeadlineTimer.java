/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import dev.paddock.spi.Environment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * Times out commands without a timer for each one. All commands have the same timeout, so their
 * deadlines expire in order and can wait in a FIFO queue.
 *
 * <p>Keys are striped over several queues, each with its own lock and timer, to reduce contention.
 *
 * <p>A deadline is extended while the store makes progress. It is also extended after a pause of
 * this JVM, because replies may be waiting unread in the socket.
 */
public final class DeadlineTimer {
  /** The number of queues, which must be a power of two. */
  private static final int QUEUE_COUNT = 16;

  private static final int MAX_EXTENSION_IN_TIMEOUTS = 60;

  /** A timer that is late by more than this means that the JVM was paused or starved of CPU. */
  private static final long JVM_PAUSE_THRESHOLD_NANOS = 50_000_000;

  private final Environment env;
  private final long timeoutNanos;
  private final DeadlineQueue[] queues = new DeadlineQueue[QUEUE_COUNT];

  public DeadlineTimer(Environment env, long timeoutNanos) {
    this.env = env;
    this.timeoutNanos = timeoutNanos;
    for (int i = 0; i < QUEUE_COUNT; i++) {
      queues[i] = new DeadlineQueue();
    }
  }

  /**
   * The deadline of one command. It either finishes or expires, never both. A finished deadline
   * stays queued until those ahead of it are removed, so it should drop its references to large
   * objects.
   */
  public abstract static class Deadline {
    private static final AtomicIntegerFieldUpdater<Deadline> DONE_UPDATER =
        AtomicIntegerFieldUpdater.newUpdater(Deadline.class, "done");

    private long dueNanos;
    private volatile int done;

    /** Called when an unfinished deadline passes, or by {@link DeadlineTimer#expireAll}. */
    protected abstract void onExpired();

    /** Returns how long the store has made no progress, or {@link Long#MAX_VALUE} if unknown. */
    protected long nanosSinceProgress() {
      return Long.MAX_VALUE;
    }

    /** Cancels the deadline. Returns false if it has already expired or finished. */
    public final boolean tryFinish() {
      return DONE_UPDATER.compareAndSet(this, 0, 1);
    }

    private boolean isDone() {
      return done != 0;
    }

    private void expire() {
      if (tryFinish()) {
        onExpired();
      }
    }
  }

  public void start(Object key, Deadline deadline) {
    deadline.dueNanos = env.nanoTime() + timeoutNanos;
    int hash = key.hashCode();
    queues[(hash ^ (hash >>> 16)) & (QUEUE_COUNT - 1)].add(deadline);
  }

  public void expireAll() {
    for (DeadlineQueue queue : queues) {
      queue.expireAll();
    }
  }

  private final class DeadlineQueue {
    private final Object lock = new Object();
    private final ArrayDeque<Deadline> pendingDeadlines = new ArrayDeque<>();
    private final List<Deadline> extendedDeadlines = new ArrayList<>();
    private long nextExtensionEndNanos;
    private long pauseGraceEndNanos = env.nanoTime();
    private boolean timerScheduled;

    void add(Deadline deadline) {
      boolean arm = false;
      synchronized (lock) {
        while (!pendingDeadlines.isEmpty() && pendingDeadlines.peek().isDone()) {
          pendingDeadlines.poll();
        }
        pendingDeadlines.add(deadline);
        if (!timerScheduled) {
          timerScheduled = true;
          arm = true;
        }
      }
      if (arm) {
        scheduleNextCheck(timeoutNanos);
      }
    }

    /** Keeps the delay short, because a JVM pause is noticed only when it makes a check late. */
    private void scheduleNextCheck(long delayNanos) {
      long delay = Math.min(delayNanos, Math.max(JVM_PAUSE_THRESHOLD_NANOS, timeoutNanos / 4));
      long planned = env.nanoTime() + delay;
      env.schedule(() -> expireOverdueDeadlines(planned), delay);
    }

    private void expireOverdueDeadlines(long plannedNanos) {
      List<Deadline> due = new ArrayList<>();
      long now = env.nanoTime();
      long next = Long.MAX_VALUE;
      synchronized (lock) {
        if (now - plannedNanos > JVM_PAUSE_THRESHOLD_NANOS) {
          long grace = Math.min(now - plannedNanos, timeoutNanos);
          pauseGraceEndNanos = now + Math.max(grace, pauseGraceEndNanos - now);
        }
        if (!extendedDeadlines.isEmpty() && now - nextExtensionEndNanos >= 0) {
          List<Deadline> again = new ArrayList<>(extendedDeadlines);
          extendedDeadlines.clear();
          again.forEach(deadline -> extendOrCollectExpired(deadline, now, due));
        }
        for (Deadline head = pendingDeadlines.peek();
            head != null;
            head = pendingDeadlines.peek()) {
          if (!head.isDone() && head.dueNanos - now > 0) {
            next = head.dueNanos - now;
            break;
          }
          extendOrCollectExpired(head, now, due);
          pendingDeadlines.poll();
        }
        if (!extendedDeadlines.isEmpty()) {
          next = Math.min(next, nextExtensionEndNanos - now);
        }
        timerScheduled = next != Long.MAX_VALUE;
      }
      if (next != Long.MAX_VALUE) {
        scheduleNextCheck(next);
      }
      due.forEach(Deadline::expire);
    }

    private void extendOrCollectExpired(Deadline deadline, long now, List<Deadline> toExpire) {
      if (deadline.isDone()) {
        return;
      }
      long left = Math.max(timeoutNanos - deadline.nanosSinceProgress(), pauseGraceEndNanos - now);
      if (left <= 0 || (now - deadline.dueNanos) / timeoutNanos >= MAX_EXTENSION_IN_TIMEOUTS) {
        toExpire.add(deadline);
        return;
      }
      if (extendedDeadlines.isEmpty() || left < nextExtensionEndNanos - now) {
        nextExtensionEndNanos = now + left;
      }
      extendedDeadlines.add(deadline);
    }

    void expireAll() {
      List<Deadline> all;
      synchronized (lock) {
        all = new ArrayList<>(extendedDeadlines);
        all.addAll(pendingDeadlines);
        extendedDeadlines.clear();
        pendingDeadlines.clear();
      }
      all.forEach(Deadline::expire);
    }
  }
}
