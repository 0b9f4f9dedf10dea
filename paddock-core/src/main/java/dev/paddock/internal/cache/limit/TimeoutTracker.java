/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.spi.Environment;
import java.util.concurrent.TimeUnit;

/**
 * Detects that the loads of a cache or load limit keep timing out. A load that times out raises
 * {@link #netTimeouts}, and any other load lowers it. Loads are weighted by duration, because a
 * slow timeout ties up a permit and a quick failure, such as a refused connection, does not.
 * Thread-safe.
 */
public final class TimeoutTracker {
  private static final long MIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Caps {@link #netTimeouts}, so that a recovery is noticed quickly. */
  public static final int MAX_NET_TIMEOUTS = 3;

  /** Unless another load ends, a timeout stays recent for this multiple of its duration. */
  private static final int IDLE_EXPIRY_FACTOR = 10;

  private static final int RECOVERY_EXPIRY_FACTOR = 2;

  private final Environment env;
  private final Object lock = new Object();
  private volatile long lastTimeoutDurationNanos;
  private volatile long lastTimeoutAtNanos;
  private volatile int expiryFactor;

  /** Recent timeouts minus other loads, weighted by duration. One timeout adds at most 1. */
  private volatile double netTimeouts;

  public TimeoutTracker(Environment env) {
    this.env = env;
  }

  public void recordLoad(long loadNanos, boolean timedOut) {
    if (!timedOut && netTimeouts == 0) {
      return;
    }
    synchronized (lock) {
      double before = isLastTimeoutRecent() ? netTimeouts : 0;
      if (timedOut) {
        lastTimeoutDurationNanos = Math.max(loadNanos, MIN_TIMEOUT_NANOS);
        lastTimeoutAtNanos = env.nanoTime();
      }
      expiryFactor = timedOut ? IDLE_EXPIRY_FACTOR : RECOVERY_EXPIRY_FACTOR;
      double share = (double) loadNanos / lastTimeoutDurationNanos;
      netTimeouts = Math.max(0, Math.min(before + (timedOut ? share : -share), MAX_NET_TIMEOUTS));
    }
  }

  /** Returns whether {@link #netTimeouts} is recent and rounds to at least {@code timeouts}. */
  public boolean hasRecentTimeouts(int timeouts) {
    return Math.round(netTimeouts) >= timeouts && isLastTimeoutRecent();
  }

  private boolean isLastTimeoutRecent() {
    return env.nanoTime() - lastTimeoutAtNanos < expiryFactor * lastTimeoutDurationNanos;
  }

  /** Returns whether a call has lasted {@code timeouts} times as long as the latest timeout. */
  public boolean hasOutlastedTimeouts(long startNanos, int timeouts) {
    return env.nanoTime() - startNanos >= timeouts * lastTimeoutDurationNanos;
  }
}
