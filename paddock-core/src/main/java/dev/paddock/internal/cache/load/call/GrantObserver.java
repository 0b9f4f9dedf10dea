/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Callbacks for a {@code GrantedLoad}. They run inside the engine, so they must not block. */
public interface GrantObserver {
  GrantObserver NONE = (stored, timeToLive, loadNanos) -> {};

  default boolean mayStore(byte[] bytes) {
    return true;
  }

  /** Returns whether the load is a refresh, and the value that it replaces has expired by now. */
  default boolean hasOldValueExpired() {
    return false;
  }

  void onLoadEnded(boolean stored, @Nullable Duration timeToLive, long loadNanos);
}
