/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Collects the events of one key or register around a violation, for the report. Not thread-safe.
 */
final class Recent {
  /** Keeps the excerpt to one screen. */
  static final int LINES_MAX = 24;

  /** The number of events to show after the violation. They reveal how pending operations ended. */
  private static final int AFTER_MAX = 4;

  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(20);

  private record Event(long at, String what) {}

  private final long moment;
  private final List<Event> events = new ArrayList<>();

  Recent(long moment) {
    this.moment = moment;
  }

  /** Adds an event, unless it never happened or is too far from the violation. */
  void add(long at, String what) {
    // Long.MAX_VALUE means "never", and subtracting from it could overflow.
    if (at != Long.MAX_VALUE && Math.abs(at - moment) <= WINDOW_NANOS) {
      events.add(new Event(at, what));
    }
  }

  /** Formats the nearest events in chronological order, with their offsets from the violation. */
  List<String> lines() {
    List<Event> ordered = new ArrayList<>(events);
    ordered.sort(Comparator.comparingLong(Event::at));
    int until = 0;
    while (until < ordered.size() && ordered.get(until).at <= moment) {
      until++;
    }
    int to = Math.min(ordered.size(), until + AFTER_MAX);
    return ordered.subList(Math.max(0, to - LINES_MAX), to).stream()
        .map(
            event ->
                String.format(
                    Locale.ROOT, "%+8.3f s  %s", Terms.seconds(event.at - moment), event.what))
        .toList();
  }
}
