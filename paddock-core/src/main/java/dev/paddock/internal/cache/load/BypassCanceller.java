/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.internal.cache.load.call.Call;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Takes a {@link FlightMode#BYPASS} load out of the permit queue once another load has produced a
 * value for its key. Otherwise every queued caller would still run its own load. Confined to its
 * flight's serialized tasks.
 */
final class BypassCanceller<K, V> {
  private final Flight<K, V> flight;
  private final FlightContext<K, V> context;
  private final BooleanSupplier keyHasValue;

  BypassCanceller(Flight<K, V> flight, FlightContext<K, V> context) {
    this.flight = flight;
    this.context = context;
    this.keyHasValue = context.table().waitPolicy.recentUnstored.watchForValue(context.key());
  }

  boolean leaveQueueIfUnneeded() {
    // If this load has joined a batch, it stays queued. A load that holds the lease stays queued
    // too, because other callers wait for the lease holder's result.
    if (context.lease().getIfOwned() != null
        || flight.state() != FlightState.QUEUED
        || context.callers().isEmpty()) {
      return false;
    }
    Call<K, V> call = context.callers().all().get(0);
    // A caller that holds a lock may have changed the source's data, so it keeps its own load.
    if (!keyHasValue.getAsBoolean()
        || call.explicitRefresh
        || call.claimant().holdsLock().getAsBoolean()) {
      return false;
    }
    context.lease().release();
    flight.finish();
    context.responder().startOver(List.of(call));
    return true;
  }
}
