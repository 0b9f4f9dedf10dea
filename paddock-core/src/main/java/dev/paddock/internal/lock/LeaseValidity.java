/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.spi.Environment;

/**
 * The time until which a holder may rely on its lease. The lease's lock guards this object.
 *
 * <p>Validity counts from before the request was sent, so the store never frees the lease earlier
 * than this process expects. Both clocks are checked: the wall clock keeps running while a virtual
 * machine is suspended, and the monotonic clock is unaffected if the time is set back.
 */
final class LeaseValidity {
  private final Environment env;
  private long untilNanos;
  private long untilWallMillis;
  private boolean expired;

  LeaseValidity(Environment env, LeaseEngine.LockGrant grant) {
    this.env = env;
    this.untilNanos = grant.sentNanos() + grant.validMillis() * 1_000_000L;
    this.untilWallMillis = grant.sentWallMillis() + grant.validMillis();
  }

  /** Returns whether either clock has passed the end. Once true, the result stays true. */
  boolean isExpired() {
    expired = expired || untilNanos - env.nanoTime() <= 0 || env.wallMillis() >= untilWallMillis;
    return expired;
  }

  /** Returns the time left by the clock that has less of it, which is negative after the end. */
  long leftNanos() {
    return Math.min(untilNanos - env.nanoTime(), (untilWallMillis - env.wallMillis()) * 1_000_000L);
  }

  /** Returns the end on the monotonic clock. */
  long untilNanos() {
    return untilNanos;
  }

  /** Applies a granted extension. A reply that arrives out of order does not shorten the lease. */
  void extend(long sentNanos, long sentWallMillis, long grantedMillis) {
    long until = sentNanos + grantedMillis * 1_000_000L;
    if (until - untilNanos > 0) {
      untilNanos = until;
      untilWallMillis = sentWallMillis + grantedMillis;
    }
  }
}
