/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

/** The state of a {@link Flight}. {@code docs/internals/loads.md} draws the transitions. */
enum FlightState {
  /** The flight has sent no command yet. It may be queued for a thread or a refresh permit. */
  NEW,
  /** The flight is asking the store for the value or the lease. */
  ACQUIRING,
  /** The flight is waiting for another flight's load. */
  WAITING,
  /**
   * The flight has no callers, and cannot refresh the key for now, for example because another
   * process holds the lease. It stays registered so that stale hits do not each start a new
   * refresh.
   */
  BACKING_OFF,
  /** The load is waiting for a permit, and keeps any lease meanwhile. */
  QUEUED,
  /** The load has been handed to a caller or the executor. */
  LOADING,
  /** The load has a result, and the store has yet to answer the fill or lease check. */
  FILLING,
  /** The flight has stopped waiting for its load, whose result may still be stored later. */
  ABANDONED,
  DONE;

  boolean expectsResult() {
    return this == LOADING || this == ABANDONED;
  }
}
