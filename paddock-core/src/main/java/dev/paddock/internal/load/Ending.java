/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/**
 * How a load has ended without a value to store. Its release adds {@link #weight} to the tally in
 * the store, from which waiters in other processes count each kind.
 */
enum Ending {
  /** Its result was vetoed, or was a null that is not cached. */
  UNSTORED(1),
  /** It failed in a way that may be its caller's own. */
  FAILED(100_000L),
  /** It timed out or found its source unavailable; see {@link Failures}. */
  OVERLOADED(100_000L * 100_000L);

  final long weight;

  Ending(long weight) {
    this.weight = weight;
  }

  /** How many loads have ended this way while a tally grew by the given amount. */
  long countIn(long amount) {
    return amount / weight % FAILED.weight;
  }
}
