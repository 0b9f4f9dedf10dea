/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.CacheEvent;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Converts Paddock's cache events to events for the lab's timeline. */
final class Marks {
  private Marks() {}

  /**
   * Returns null for events that the timeline omits, such as hits, or gets directly from the
   * loader.
   */
  static Report.@Nullable Mark of(CacheEvent event, long atMicros) {
    if (event instanceof CacheEvent.LeaseGranted granted) {
      return mark(
          event, atMicros, null, granted.degraded() ? "degraded" : "number " + granted.seq());
    } else if (event instanceof CacheEvent.LeaseContended contended) {
      return mark(event, atMicros, null, contended.left().toMillis() + " ms left");
    } else if (event instanceof CacheEvent.LeaseLost lost) {
      return mark(
          event, atMicros, null, lost.outcome() == null ? "ran out" : lost.outcome().name());
    } else if (event instanceof CacheEvent.LeaseEnded ended) {
      return mark(
          event,
          atMicros,
          ended.held(),
          ended.margin().compareTo(Duration.ZERO) > 0 ? "in time" : "no longer valid");
    } else if (event instanceof CacheEvent.FillEnded fill) {
      return mark(
          event, atMicros, null, fill.outcome() == null ? "UNKNOWN" : fill.outcome().name());
    } else if (event instanceof CacheEvent.WaitEnded wait) {
      return mark(event, atMicros, wait.duration(), wait.end().name());
    } else if (event instanceof CacheEvent.Degraded degraded) {
      return mark(event, atMicros, null, degraded.how().name());
    } else if (event instanceof CacheEvent.StoreFailed failed) {
      return mark(event, atMicros, null, failed.operation());
    } else if (event instanceof CacheEvent.NotStored not) {
      return mark(event, atMicros, null, not.reason());
    } else if (event instanceof CacheEvent.Miss
        || event instanceof CacheEvent.StaleServed
        || event instanceof CacheEvent.SourceOverloaded
        || event instanceof CacheEvent.LeaseRenewed
        || event instanceof CacheEvent.OutageServed) {
      return mark(event, atMicros, null, null);
    }
    return null;
  }

  private static Report.Mark mark(
      CacheEvent event, long atMicros, @Nullable Duration lasted, @Nullable String detail) {
    long sinceMicros =
        lasted == null ? 0 : atMicros - TimeUnit.NANOSECONDS.toMicros(lasted.toNanos());
    return new Report.Mark(
        event.cache(), event.getClass().getSimpleName(), atMicros, sinceMicros, 0, detail);
  }
}
