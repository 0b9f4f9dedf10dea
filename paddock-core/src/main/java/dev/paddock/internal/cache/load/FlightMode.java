/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

/** The purpose of a {@link Flight}, which is fixed when the flight is created. */
enum FlightMode {
  /** Other callers can join. */
  SHARED,
  /** One caller's load that runs even if another load holds the lease, and may still be stored. */
  BYPASS,
  /**
   * The load of a caller that may have an uncommitted change. It leaves the lease to others, so
   * nobody waits for it. Its value replaces those of older loads, and is stored as unconfirmed,
   * which keeps waiters from using it. Callers join it only where Spring would lock.
   */
  UNSHARED,
  /** One caller's extra load after {@code maxWait}, as {@code Otherwise.LoadDegraded} requests. */
  DEGRADED,
  /** A load without a lease. No further caller can join it, and nothing is stored. */
  UNCACHED,
  /** One caller's early refresh in an adopted cache. It is skipped if it gets no lease. */
  REFRESH;

  boolean skipsWaiting() {
    return this == BYPASS || this == UNSHARED;
  }

  boolean affectsWaitPolicy() {
    // Nobody waits for these loads, and their outcome says little about the next one's.
    return this != REFRESH && this != UNCACHED && this != UNSHARED;
  }
}
