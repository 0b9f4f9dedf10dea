/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** The purpose of a {@link Flight}, which is fixed when the flight is created. */
enum FlightMode {
  /** Other callers can join. */
  SHARED,
  /** One caller's load that runs even if another load holds the lease, and may still be stored. */
  BYPASS,
  /**
   * A transaction's load of a key in {@linkplain KeysInDoubt doubt}. It takes over the lease, so
   * its value replaces those of older loads. The value is stored as unconfirmed, which keeps
   * waiters from using it.
   */
  IN_DOUBT,
  /** One caller's extra load after {@code maxWait}, as {@code Otherwise.LoadDegraded} requests. */
  DEGRADED,
  /** A load without a lease. No further caller can join it, and nothing is stored. */
  UNCACHED,
  /** One caller's early refresh in an adopted cache. It is skipped if it gets no lease. */
  REFRESH;

  boolean skipsWaiting() {
    return this == BYPASS || this == IN_DOUBT;
  }

  boolean affectsWaitPolicy() {
    // A refreshed key still has a value, and an UNCACHED load is not meant to store one.
    return this != REFRESH && this != UNCACHED;
  }
}
