/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import dev.paddock.spi.StoreKey;

/**
 * Receives notifications about changes that any process makes to a cache's keys. It is called on
 * any thread, and must not block or throw.
 */
public interface ChangeListener {

  /** Called when a key was put, invalidated or marked as stale, but not when its TTL ends. */
  void changed(StoreKey key);

  /**
   * Called when a tag was invalidated or the cache was cleared.
   *
   * @param label the {@link BarrierRequest#label()} of the invalidation timestamp
   * @param barrierMillis the new timestamp, in milliseconds on the store's clock
   */
  void raised(String label, long barrierMillis);

  /** Called when notifications may have been missed, for example after a reconnect. */
  void missed();

  /**
   * Called when a notification announces an invalidation that the store has no record of. Either
   * the invalidation belongs to another database, or the store has already lost its record.
   *
   * @param label the {@link BarrierRequest#label()} of the invalidation timestamp
   */
  default void unconfirmed(String label) {}
}
