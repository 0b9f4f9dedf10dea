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
final class BypassCanceller<K, V> {
  private final Flight<K, V> flight;
  private final FlightContext<K, V> parts;
  private final BooleanSupplier keyHasValue;

  BypassCanceller(Flight<K, V> flight, FlightContext<K, V> parts) {
    this.flight = flight;
    this.parts = parts;
    this.keyHasValue = parts.table().waitPolicy.recentUnstored.watchForValue(parts.key());
  }

  boolean leaveQueueIfUnneeded() {
    // If this load has joined a batch, it stays queued. A load that holds the lease stays queued
    // too, because other callers wait for the lease holder's result.
    if (parts.lease().getIfOwned() != null
        || flight.state() != FlightState.QUEUED
        || parts.callers().isEmpty()) {
      return false;
    }
    Call<K, V> call = parts.callers().all().get(0);
    // A caller that holds a lock may have changed the source's data, so it keeps its own load.
    if (!keyHasValue.getAsBoolean()
        || call.explicitRefresh
        || call.claimant().holdsLock().getAsBoolean()) {
      return false;
    }
    parts.lease().release();
    flight.finish();
    parts.responder().startOver(List.of(call));
    return true;
  }
}
