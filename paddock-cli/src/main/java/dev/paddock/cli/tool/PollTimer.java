/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Paces a polling loop until an optional deadline. */
public final class PollTimer {
  private final long endNanos;
  private final boolean hasDeadline;

  /** Starts the timer. A null length means no deadline. */
  public PollTimer(@Nullable Duration length) {
    this.hasDeadline = length != null;
    this.endNanos = System.nanoTime() + (length == null ? 0 : length.toNanos());
  }

  /** Sleeps, then returns false if the deadline has passed or the thread was interrupted. */
  public boolean pause(Duration pause) {
    long nanos = pause.toNanos();
    if (hasDeadline) {
      long left = endNanos - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      nanos = Math.min(nanos, left);
    }
    try {
      // Sleep by waiting on a latch that is never released.
      var _ = new CountDownLatch(1).await(nanos, TimeUnit.NANOSECONDS);
      return !hasDeadline || endNanos - System.nanoTime() > 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
