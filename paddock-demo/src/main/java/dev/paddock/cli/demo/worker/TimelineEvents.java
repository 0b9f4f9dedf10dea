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
    return switch (event) {
      case CacheEvent.LeaseGranted granted ->
          create(
              event, atMicros, null, granted.degraded() ? "degraded" : "number " + granted.seq());
      case CacheEvent.LeaseContended contended ->
          create(event, atMicros, null, contended.left().toMillis() + " ms left");
      case CacheEvent.LeaseLost lost ->
          create(event, atMicros, null, lost.outcome() == null ? "ran out" : lost.outcome().name());
      case CacheEvent.LeaseEnded ended ->
          create(
              event,
              atMicros,
              ended.held(),
              ended.margin().compareTo(Duration.ZERO) > 0 ? "in time" : "no longer valid");
      case CacheEvent.FillEnded fill ->
          create(event, atMicros, null, fill.outcome() == null ? "UNKNOWN" : fill.outcome().name());
      case CacheEvent.WaitEnded wait -> create(event, atMicros, wait.duration(), wait.end().name());
      case CacheEvent.Degraded degraded -> create(event, atMicros, null, degraded.how().name());
      case CacheEvent.StoreFailed failed -> create(event, atMicros, null, failed.operation());
      case CacheEvent.NotStored not -> create(event, atMicros, null, not.reason());
      case CacheEvent.Miss _,
          CacheEvent.StaleServed _,
          CacheEvent.SourceOverloaded _,
          CacheEvent.LeaseRenewed _,
          CacheEvent.OutageServed _ ->
          create(event, atMicros, null, null);
      default -> null;
    };
  }

  private static WorkerMessage.TimelineEvent create(
      CacheEvent event, long atMicros, @Nullable Duration lasted, @Nullable String detail) {
    long sinceMicros =
        lasted == null ? 0 : atMicros - TimeUnit.NANOSECONDS.toMicros(lasted.toNanos());
    return new WorkerMessage.TimelineEvent(
        event.cache(), event.getClass().getSimpleName(), atMicros, sinceMicros, 0, detail);
  }
}
