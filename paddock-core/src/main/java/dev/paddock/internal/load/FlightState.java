/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** The state of a {@link Flight}. {@code docs/internals/loads.md} draws the transitions. */
enum FlightState {
  /** Has sent nothing. It may be queued for a loader thread or a refresh permit. */
  NEW,
  /** Is asking the store for the value or the lease. */
  ACQUIRING,
  /** Its callers wait for another flight's load. */
  WAITING,
  /** Has no callers and cannot refresh yet. It keeps each stale hit from requesting the lease. */
  QUIET,
  /** Waits for the permits of the load limits, and keeps its lease meanwhile. */
  QUEUED,
  /** Has handed its load to a caller or the executor. */
  LOADING,
  /** Has a result, and waits for the store to say whether that is still current. */
  FILLING,
  /** Has sent its waiters away. Its loader may still run, and the result may still be stored. */
  ABANDONED,
  DONE;

  /** Returns whether the flight would still use the result of its loader. */
  boolean expectsResult() {
    return this == LOADING || this == ABANDONED;
  }
}
