/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Collects the events of one cache key or database counter around a violation, for the report. Not
 * thread-safe.
 */
final class EventExcerpt {
  /** The maximum number of lines, so that the excerpt fits on one screen. */
  static final int LINES_MAX = 24;

  /** The number of events to show after the violation, to reveal how pending operations ended. */
  private static final int MAX_EVENTS_AFTER = 4;

  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(20);

  private record Event(long atNanos, String description) {}

  private final long violationNanos;
  private final List<Event> events = new ArrayList<>();

  EventExcerpt(long violationNanos) {
    this.violationNanos = violationNanos;
  }

  void add(long atNanos, String what) {
    // Long.MAX_VALUE means "never happened". Check it first, as the subtraction could overflow.
    if (atNanos != Long.MAX_VALUE && Math.abs(atNanos - violationNanos) <= WINDOW_NANOS) {
      events.add(new Event(atNanos, what));
    }
  }

  /** Formats the nearest events in chronological order, with their offsets from the violation. */
  List<String> lines() {
    List<Event> ordered = new ArrayList<>(events);
    ordered.sort(Comparator.comparingLong(Event::atNanos));
    int until = 0;
    while (until < ordered.size() && ordered.get(until).atNanos <= violationNanos) {
      until++;
    }
    int to = Math.min(ordered.size(), until + MAX_EVENTS_AFTER);
    return ordered.subList(Math.max(0, to - LINES_MAX), to).stream()
        .map(event ->
            String.format(
                Locale.ROOT,
                "%+8.3f s  %s",
                Parameters.nanosToSeconds(event.atNanos - violationNanos),
                event.description))
        .toList();
  }
}
