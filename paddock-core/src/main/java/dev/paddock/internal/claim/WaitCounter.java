/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the waits of one cache's callers. No event reports the start of a wait, so tests use this
 * to tell when a thundering herd has gathered. Thread-safe.
 */
public final class WaitCounter {
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong waiting = new AtomicLong();

  public void onStart() {
    waiting.incrementAndGet();
    started.incrementAndGet();
  }

  public void onEnd() {
    waiting.decrementAndGet();
  }

  public long started() {
    return started.get();
  }

  public long waiting() {
    return waiting.get();
  }
}
