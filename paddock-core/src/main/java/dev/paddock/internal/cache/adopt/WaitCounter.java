/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the waits of one cache's callers. No event reports the start of a wait, so tests use this
 * to tell when a thundering herd has gathered. Thread-safe.
 */
public final class WaitCounter {
  private final AtomicLong startedWaits = new AtomicLong();
  private final AtomicLong activeWaits = new AtomicLong();

  public void onStart() {
    activeWaits.incrementAndGet();
    startedWaits.incrementAndGet();
  }

  public void onEnd() {
    activeWaits.decrementAndGet();
  }

  public long startedWaits() {
    return startedWaits.get();
  }

  public long activeWaits() {
    return activeWaits.get();
  }
}
