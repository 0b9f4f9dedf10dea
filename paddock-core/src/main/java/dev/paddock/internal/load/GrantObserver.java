/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Follows the load of a claim that is granted. Its methods run inside the engine. */
public interface GrantObserver {
  GrantObserver NONE = (stored, timeToLive, loadNanos) -> {};

  /** Whether the loaded bytes may be stored. */
  default boolean accepts(byte[] bytes) {
    return true;
  }

  /** Whether the load is a refresh, and the value that it replaces has expired by now. */
  default boolean hasOldValueExpired() {
    return false;
  }

  /** The load has ended; the TTL is that of its fill, if it had one. */
  void ended(boolean stored, @Nullable Duration timeToLive, long loadNanos);
}
