/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.LeaseLock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * A lease that a transaction keeps. Its calls use the lease in turn, as if each had acquired it, so
 * they never overlap and each one's minimum hold applies to the next. Thread-safe.
 */
public final class KeptLease {
  /** How often a call checks whether its turn has come. */
  public static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  public final SharedLease shared;
  private volatile long holdEndNanos;

  /** Takes over one reference to the lease, which {@link #release} gives up. */
  KeptLease(SharedLease shared, Duration minimumHold) {
    this.shared = shared;
    this.holdEndNanos = System.nanoTime() + minimumHold.toNanos();
  }

  boolean isValidFor(LeaseLock lock, String name) {
    return shared.isFor(lock, name) && shared.lease.isValid();
  }

  /** Returns whether the previous call has ended and its minimum hold is over. */
  boolean isIdle() {
    return System.nanoTime() - holdEndNanos >= 0 && shared.hasOneReference();
  }

  /** Admits a call if the lease is idle. */
  public synchronized boolean tryEnter(Duration minimumHold) {
    if (!isIdle() || !shared.tryAddReference()) {
      return false;
    }
    holdEndNanos = System.nanoTime() + minimumHold.toNanos();
    return true;
  }

  /** Blocks until the call is admitted, and returns false after the wait time or an interrupt. */
  public boolean tryEnter(Duration minimumHold, Duration waitTime) {
    long deadline = System.nanoTime() + waitTime.toNanos();
    while (!tryEnter(minimumHold)) {
      if (System.nanoTime() - deadline >= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    return true;
  }

  CompletableFuture<?> release() {
    return shared.leave(Duration.ofNanos(Math.max(0, holdEndNanos - System.nanoTime())));
  }
}
