/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseStore;
import java.util.concurrent.CompletionStage;

/**
 * Sends the extensions of one lease. While the holder's work is running, they also ask a store with
 * {@link LeaseRetention} to remember the holder, so that it can come back after an outage.
 */
final class HolderRetention {
  /** When running work first asks the store to remember it. Shorter work costs no command. */
  static final long FIRST_REQUEST_NANOS = 250_000_000L;

  /** After an outage, a holder has one lease time to come back, up to this limit. */
  private static final long MAX_COUNTDOWN_MILLIS = 30_000;

  /** A holder is remembered for this many countdowns after the end of its lease. */
  private static final int RETAINED_COUNTDOWNS = 10;

  /** The longest pause between renewals while the store may have freed the lock. */
  private static final long MAX_RETRY_PAUSE_NANOS = 2_000_000_000L;

  private final LeaseStore store;
  private final LeaseEngine.LockGrant grant;
  private final long countdownMillis;
  private volatile boolean active;
  private volatile boolean everRequested;

  HolderRetention(LeaseStore store, LeaseEngine.LockGrant grant, long leaseTimeMillis) {
    this.store = store;
    this.grant = grant;
    this.countdownMillis = Math.min(leaseTimeMillis, MAX_COUNTDOWN_MILLIS);
  }

  /** Makes later extensions ask the store to remember the holder, if the store can do that. */
  void start() {
    active = true;
  }

  void stop() {
    active = false;
  }

  /** Returns whether the holder's work is running and should keep its lock through an outage. */
  boolean isActive() {
    return active;
  }

  boolean isSupported() {
    return store instanceof LeaseRetention;
  }

  CompletionStage<LeaseExtension> extend(long millis) {
    if (active && store instanceof LeaseRetention retaining) {
      everRequested = true;
      return retaining.extendAndRetain(
          grant.name(), grant.owner(), millis, retainedMillis(), countdownMillis);
    }
    return store.extend(grant.name(), grant.owner(), grant.token(), millis);
  }

  /** Returns how long the store may remember the holder after the end of its lease. */
  long retainedMillis() {
    return everRequested ? RETAINED_COUNTDOWNS * countdownMillis : 0;
  }

  /**
   * Returns the longest pause between the renewals of a lease that has run out. Until the holder
   * has come back, a rival that saw no outage can take the lock.
   *
   * @param confirmed whether the store has confirmed a renewal that still lasts
   */
  long maxPauseNanos(boolean confirmed) {
    if (!isSupported()) {
      return Long.MAX_VALUE;
    }
    return confirmed ? RenewalSchedule.USUAL_INTERVAL_NANOS : MAX_RETRY_PAUSE_NANOS;
  }
}
