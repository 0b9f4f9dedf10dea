/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Cache#lookup}: a value, a negative entry or a miss.
 *
 * @param state which of the three was found
 * @param value the value; null unless {@code state} is {@link State#PRESENT}
 * @param stale whether the value is past its TTL
 */
public record Lookup<V>(State state, @Nullable V value, boolean stale) {

  /** The kind of entry that the cache holds for a key. */
  public enum State {
    /** A value is cached. */
    PRESENT,
    /** A negative entry is cached, which means that the source has no value. */
    ABSENT,
    /** Nothing usable is cached. */
    MISSING
  }

  /** Returns whether the lookup was a miss. A negative entry is not a miss. */
  public boolean isMissing() {
    return state == State.MISSING;
  }
}
