/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * The virtual clock and event queue of one run. Events that are due at the same time run in the
 * order in which they were scheduled. Not thread-safe.
 */
final class Clockwork {
  /** The number of events without time passing after which the run counts as an endless loop. */
  private static final int STEPS_WITHOUT_TIME_MAX = 200_000;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowNanos;
  private long planned;
  private long steps;

  /** A scheduled task that can be cancelled. */
  static final class Event implements Comparable<Event> {
    private final long dueNanos;
    private final long number;
    private final Runnable what;
    private boolean calledOff;

    private Event(long dueNanos, long number, Runnable what) {
      this.dueNanos = dueNanos;
      this.number = number;
      this.what = what;
    }

    void callOff() {
      calledOff = true;
    }

    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(dueNanos, other.dueNanos);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  /** Returns the nanoseconds since the run began. */
  long now() {
    return nowNanos;
  }

  Event after(long delayNanos, Runnable what) {
    long due = nowNanos + Math.max(0, delayNanos);
    Event event = new Event(due < 0 ? Long.MAX_VALUE : due, planned++, what);
    events.add(event);
    return event;
  }

  long pending() {
    return events.stream().filter(event -> !event.calledOff).count();
  }

  long steps() {
    return steps;
  }

  /** Runs events until the condition holds or the end time is reached; returns the condition. */
  boolean runUntil(BooleanSupplier condition, long endNanos) {
    int atOnce = 0;
    while (!condition.getAsBoolean()) {
      Event next = events.peek();
      if (next == null || next.dueNanos > endNanos) {
        nowNanos = Math.max(nowNanos, endNanos);
        return condition.getAsBoolean();
      }
      events.remove();
      if (next.calledOff) {
        continue;
      }
      atOnce = next.dueNanos > nowNanos ? 0 : atOnce + 1;
      if (atOnce > STEPS_WITHOUT_TIME_MAX) {
        throw new IllegalStateException(atOnce + " events without time passing");
      }
      nowNanos = Math.max(nowNanos, next.dueNanos);
      steps++;
      next.what.run();
    }
    return true;
  }
}
