/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.CacheEvent;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

final class TimelineEvents {
  private TimelineEvents() {}

  /**
   * Converts a cache event to a timeline event. Returns null for events that are not shown, such as
   * hits, and for loads, which {@link SimulatedDatabase} reports itself.
   */
  static WorkerMessage.@Nullable TimelineEvent of(CacheEvent event, long atMicros) {
    if (event instanceof CacheEvent.LeaseGranted granted) {
      return create(
          event, atMicros, null, granted.degraded() ? "degraded" : "number " + granted.seq());
    } else if (event instanceof CacheEvent.LeaseContended contended) {
      return create(event, atMicros, null, contended.left().toMillis() + " ms left");
    } else if (event instanceof CacheEvent.LeaseLost lost) {
      return create(
          event, atMicros, null, lost.outcome() == null ? "ran out" : lost.outcome().name());
    } else if (event instanceof CacheEvent.LeaseEnded ended) {
      return create(
          event,
          atMicros,
          ended.held(),
          ended.margin().compareTo(Duration.ZERO) > 0 ? "in time" : "no longer valid");
    } else if (event instanceof CacheEvent.FillEnded fill) {
      return create(
          event, atMicros, null, fill.outcome() == null ? "UNKNOWN" : fill.outcome().name());
    } else if (event instanceof CacheEvent.WaitEnded wait) {
      return create(event, atMicros, wait.duration(), wait.end().name());
    } else if (event instanceof CacheEvent.Degraded degraded) {
      return create(event, atMicros, null, degraded.how().name());
    } else if (event instanceof CacheEvent.StoreFailed failed) {
      return create(event, atMicros, null, failed.operation());
    } else if (event instanceof CacheEvent.NotStored not) {
      return create(event, atMicros, null, not.reason());
    } else if (event instanceof CacheEvent.Miss
        || event instanceof CacheEvent.StaleServed
        || event instanceof CacheEvent.SourceOverloaded
        || event instanceof CacheEvent.LeaseRenewed
        || event instanceof CacheEvent.OutageServed) {
      return create(event, atMicros, null, null);
    }
    return null;
  }

  private static WorkerMessage.TimelineEvent create(
      CacheEvent event, long atMicros, @Nullable Duration lasted, @Nullable String detail) {
    long sinceMicros =
        lasted == null ? 0 : atMicros - TimeUnit.NANOSECONDS.toMicros(lasted.toNanos());
    return new WorkerMessage.TimelineEvent(
        event.cache(), event.getClass().getSimpleName(), atMicros, sinceMicros, 0, detail);
  }
}
