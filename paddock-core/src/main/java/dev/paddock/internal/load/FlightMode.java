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
   * that its value replaces those of older loads, and leaves that value unconfirmed, so that no
   * waiter gets it.
   */
  IN_DOUBT,
  /** One caller's extra load after {@code maxWait}, as {@code Otherwise.LoadDegraded} requests. */
  DEGRADED,
  /** A load without a lease. No further caller can join it, and nothing is stored. */
  PRIVATE,
  /** One caller's early refresh of an adopted value, which ends unless it gets the lease. */
  REFRESH;

  /** Returns whether the caller loads even while another load holds the lease. */
  boolean skipsWaiting() {
    return this == BYPASS || this == IN_DOUBT;
  }

  /** Returns whether the {@link WaitPolicy} records this load's failure or unstored result. */
  boolean affectsWaitPolicy() {
    // Ignore refreshes, which still have a value, and private loads, which have no waiters.
    return this != REFRESH && this != PRIVATE;
  }
}
