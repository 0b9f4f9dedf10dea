/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.GrantObserver;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers load without waiting if a key's values repeatedly fail to deserialize.
 *
 * <p>An unreadable value may just predate a deployment, so callers share the first load that
 * replaces it. If the key is still unreadable soon afterwards, waiting is useless, so each caller
 * runs its own method. The cache's {@link RecentUnstoredLoads} makes callers wait again after each
 * hit or fill, so this class uses a separate instance. Thread-safe.
 */
public final class UnreadableKeys {
  private final RecentUnstoredLoads recentlyReplaced;
  private final boolean adaptiveWaiting;

  public UnreadableKeys(CacheContext<?, ?> cache) {
    this.recentlyReplaced = new RecentUnstoredLoads(cache.engine().env());
    this.adaptiveWaiting = cache.config().adaptiveWaiting();
  }

  public boolean skipsWaiting(StoreKey key) {
    return adaptiveWaiting
        && recentlyReplaced.touchAndGetStatus(key) == RecentUnstoredLoads.KeyStatus.BYPASSED;
  }

  /** Records that a load in any process has produced a replacement for an unreadable value. */
  public void onReplaced(StoreKey key, long loadNanos) {
    recentlyReplaced.onNothingStored(key, UnstoredOutcome.NOT_CACHEABLE, loadNanos, false, false);
  }

  public GrantObserver observeReplacement(StoreKey key, boolean bypassed, GrantObserver delegate) {
    return new GrantObserver() {
      private volatile boolean loaded;

      @Override
      public boolean mayStore(byte[] bytes) {
        loaded = true;
        return delegate.mayStore(bytes);
      }

      @Override
      public void onLoadEnded(boolean stored, @Nullable Duration timeToLive, long loadNanos) {
        // When callers bypass waiting, their loads overlap and most results are not stored. Count
        // those results as replacements anyway, so that the key's callers keep bypassing.
        if (stored || (bypassed && loaded)) {
          onReplaced(key, loadNanos);
        }
        delegate.onLoadEnded(stored, timeToLive, loadNanos);
      }
    };
  }
}
