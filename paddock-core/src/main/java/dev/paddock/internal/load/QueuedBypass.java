/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Takes a {@link FlightMode#BYPASS} load out of the permit queue once another load has produced a
 * value for its key. Otherwise every queued caller would still run its own load. Confined to its
 * flight's serialized tasks.
 */
final class QueuedBypass<K, V> {
  private final Flight<K, V> flight;
  private final FlightParts<K, V> parts;
  private final BooleanSupplier hasValue;

  QueuedBypass(Flight<K, V> flight, FlightParts<K, V> parts) {
    this.flight = flight;
    this.parts = parts;
    this.hasValue = parts.table().waitPolicy.recentUnstored.watch(parts.key());
  }

  /** Ends the flight and returns true if its caller no longer needs a load of its own. */
  boolean tryLeave() {
    // Stay queued if this load owns the lease, since others wait for it, or if it has joined a
    // batch.
    if (parts.lease().owned() != null
        || flight.state() != FlightState.QUEUED
        || parts.callers().isEmpty()) {
      return false;
    }
    Call<K, V> call = parts.callers().all().get(0);
    // Let a caller that holds a lock run its own load, because it may have changed the row.
    if (!hasValue.getAsBoolean() || call.refresh || call.claimant().holdsLock().getAsBoolean()) {
      return false;
    }
    parts.lease().release();
    flight.finish();
    parts.responder().startOver(List.of(call));
    return true;
  }
}
