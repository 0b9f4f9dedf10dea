/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * A state in which a cache does not cache or does not protect its source. See {@link
 * Paddock#problems()}.
 *
 * @param kind what is wrong
 * @param message the cause and the remedy
 */
public record CacheProblem(String cache, Kind kind, String message) {
  /** The kinds of problem. Later versions may add more. */
  public enum Kind {
    /** Reads fail or commands time out. */
    STORE_UNAVAILABLE,
    /** The store rejects leases or writes, for example because of an ACL or its replica role. */
    WRITES_REJECTED,
    /** The store is out of memory. */
    STORE_FULL,
    /** Tag invalidation timestamps can't be read, so stored values can't be used. */
    TAGS_UNAVAILABLE,
    /** Pub/sub is unavailable, so changes are noticed later. */
    NOTIFICATIONS_UNAVAILABLE,
    /** Stored values can't be decoded. */
    VALUES_UNREADABLE,
    /** Loaded values are too large, can't be encoded, or are invalidated faster than they load. */
    VALUES_NOT_STORED,
    /** Refreshes fail while callers get the old value. */
    REFRESH_FAILING,
    /** A fleet-wide load limit is not enforced as configured. */
    LOAD_LIMIT_DEGRADED,
    /** Calls or loads are rejected because a limit was reached. */
    OVERLOADED,
    /** Failed invalidations are waiting to be replayed. */
    INVALIDATIONS_QUEUED,
    /** More invalidations failed than the replay queue holds. */
    INVALIDATIONS_OVERFLOWED;

    /** Returns whether the store, rather than the application, keeps the cache from working. */
    public boolean isStoreFailure() {
      return this == STORE_UNAVAILABLE
          || this == WRITES_REJECTED
          || this == STORE_FULL
          || this == TAGS_UNAVAILABLE;
    }
  }
}
