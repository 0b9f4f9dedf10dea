/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.StoreKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers load without waiting if a key's values repeatedly fail to deserialize.
 *
 * <p>Callers share the first load that replaces such a value, which may just predate a deployment.
 * If the key is still unreadable soon afterwards, waiting is useless, so they run their own
 * methods. These keys need their own {@link RecentUnstoredLoads}, because a hit or a fill must not
 * end this bypass. Thread-safe.
 */
public final class UnreadableKeys {
  private final RecentUnstoredLoads replaced;
  private final boolean adaptiveWaiting;

  public UnreadableKeys(CacheParts<?, ?> cache) {
    this.replaced = new RecentUnstoredLoads(cache.engine().env());
    this.adaptiveWaiting = cache.config().adaptiveWaiting();
  }

  /** Returns whether a caller that could not read this key should load without waiting. */
  public boolean isBypassed(StoreKey key) {
    return adaptiveWaiting && replaced.onCall(key) == RecentUnstoredLoads.State.BYPASSED;
  }

  /** Records that a load in any process has produced a replacement for an unreadable value. */
  public void onReplaced(StoreKey key, long loadNanos) {
    replaced.onEnded(key, UnstoredOutcome.UNSTORED, loadNanos, false, false);
  }

  /** Returns an observer that calls {@link #onReplaced} for the caller's own load. */
  public GrantObserver observe(StoreKey key, boolean bypassed, GrantObserver delegate) {
    return new GrantObserver() {
      private volatile boolean loaded;

      @Override
      public boolean accepts(byte[] bytes) {
        loaded = true;
        return delegate.accepts(bytes);
      }

      @Override
      public void onLoadEnded(boolean stored, @Nullable Duration timeToLive, long loadNanos) {
        // Count a load that skipped waiting even if unstored, as most overlapping loads are.
        if (stored || (bypassed && loaded)) {
          onReplaced(key, loadNanos);
        }
        delegate.onLoadEnded(stored, timeToLive, loadNanos);
      }
    };
  }
}
