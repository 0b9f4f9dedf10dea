/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

/**
 * The ways in which a load can end without a value to store. When the load releases its lease, it
 * adds {@link #counterIncrement} to a counter in the store, the <em>tally</em>. Each outcome has
 * five decimal digits of the tally, so waiters in other processes can count each kind.
 */
public enum UnstoredOutcome {
  /** The result was excluded from caching, or was a null that is not cached. */
  NOT_CACHEABLE(1),
  /** The load failed, possibly for a reason specific to its caller. */
  FAILED(100_000L),
  /** The load timed out or found its source unavailable; see {@link FailureClassifier}. */
  OVERLOADED(100_000L * 100_000L);

  public final long counterIncrement;

  UnstoredOutcome(long counterIncrement) {
    this.counterIncrement = counterIncrement;
  }

  public long decodeCount(long counter) {
    return counter / counterIncrement % FAILED.counterIncrement;
  }
}
