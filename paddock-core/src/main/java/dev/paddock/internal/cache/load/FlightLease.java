/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.load.fill.FillWriter;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.spi.StoreKey;
import org.jspecify.annotations.Nullable;

/**
 * The lease that a flight loads under, if any. A {@link FillLease#borrowed borrowed} lease is never
 * renewed or released here. Only the flight's serialized tasks change it; any thread may read it.
 */
final class FlightLease {
  private final FillWriter writer;
  private final StoreKey key;
  private final boolean unshared;
  private volatile @Nullable FillLease lease;

  FlightLease(FillWriter writer, StoreKey key, FlightMode mode) {
    this.unshared = mode == FlightMode.UNSHARED;
    this.writer = writer;
    this.key = key;
  }

  void set(FillLease newLease) {
    lease = newLease;
  }

  @Nullable FillLease get() {
    return lease;
  }

  @Nullable FillLease getIfOwned() {
    FillLease held = lease;
    return held == null || held.borrowed ? null : held;
  }

  /** Returns the lease if its record may name this flight, as it does for an unshared load. */
  @Nullable FillLease getIfNamed() {
    return unshared ? lease : getIfOwned();
  }

  boolean isPresent() {
    return lease != null;
  }

  void startRenewing() {
    FillLease owned = getIfOwned();
    if (owned != null) {
      owned.start();
    }
  }

  /** Stops renewal, but remembers the lease so that the load can still store its value. */
  void stopRenewing() {
    FillLease held = lease;
    if (held != null) {
      held.stopRenewing();
    }
  }

  /** Releases an owned lease, but remembers it so that the load can still store its value. */
  void releaseEarly() {
    FillLease owned = getIfOwned();
    if (owned != null) {
      writer.releaseEarly(key, owned.owner);
    }
  }

  void release() {
    release(null, 0);
  }

  /**
   * Stops using the lease, and releases it in the store unless it is borrowed.
   *
   * @param outcome why the load stored nothing, for waiters in other processes; null to omit that
   * @param coolDownMillis the failure backoff to start if {@code outcome} is null
   */
  void release(@Nullable UnstoredOutcome outcome, long coolDownMillis) {
    FillLease held = lease;
    lease = null;
    if (held == null) {
      return;
    }
    held.stopRenewing();
    if (!held.borrowed && outcome != null) {
      writer.release(key, held.owner, outcome);
    } else if (!held.borrowed || unshared) {
      writer.release(key, held.owner, coolDownMillis);
    }
  }

  /** Drops a lease whose fill or release has already been sent. */
  void forget() {
    lease = null;
  }
}
