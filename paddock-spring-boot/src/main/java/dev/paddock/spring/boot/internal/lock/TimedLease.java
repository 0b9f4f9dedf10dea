/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOutcome;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A lease that a timer releases when its time to live is over. The store's own expiry may come too
 * late. Stores have a minimum lease time, and grant only leases that outlast a round trip. An
 * extension cannot shorten a lease in the store either. Thread-safe.
 */
public final class TimedLease {
  public static final Duration MAX_LEASE_TIME = Duration.ofDays(365);

  private static final Duration MIN_LEASE_TIME = Duration.ofSeconds(2);

  private final SharedLease sharedLease;
  private final Lease lease;

  // Guarded by this.
  private long expiresAtNanos;
  private boolean ended;
  private @Nullable Future<?> expiryTimer;

  private TimedLease(SharedLease sharedLease) {
    this.sharedLease = sharedLease;
    this.lease = sharedLease.lease;
  }

  /** Starts the timer. The lease must have been acquired for {@code leaseTimeFor(timeToLive)}. */
  public static TimedLease start(SharedLease lease, Duration timeToLive) {
    TimedLease timed = new TimedLease(lease);
    timed.scheduleExpiry(System.nanoTime() + capLeaseTime(timeToLive).toNanos());
    return timed;
  }

  public static Duration leaseTimeFor(Duration timeToLive) {
    return timeToLive.compareTo(MIN_LEASE_TIME) < 0 ? MIN_LEASE_TIME : capLeaseTime(timeToLive);
  }

  public static Duration capLeaseTime(Duration duration) {
    return duration.compareTo(MAX_LEASE_TIME) > 0 ? MAX_LEASE_TIME : duration;
  }

  /** Sets a new time to live from now, which may be shorter. Ignores interrupts. */
  public ExtensionOutcome extend(Duration timeToLive) {
    long end = System.nanoTime() + capLeaseTime(timeToLive).toNanos();
    if (remaining().isZero()) {
      return ExtensionOutcome.LOST;
    }
    ExtensionOutcome outcome = DirectLeaseOps.extend(lease, leaseTimeFor(timeToLive)).join();
    if (outcome == ExtensionOutcome.LOST) {
      // The holder gives up a lock that it cannot extend, although its work goes on.
      DirectLeaseOps.stopKeeping(lease);
    }
    return outcome != ExtensionOutcome.EXTENDED || scheduleExpiry(end)
        ? outcome
        : ExtensionOutcome.LOST;
  }

  synchronized Duration remaining() {
    return Duration.ofNanos(ended ? 0 : Math.max(0, expiresAtNanos - System.nanoTime()));
  }

  /** Releases the holder's share of the lease, but keeps other owners out for the given delay. */
  public LeaseOutcome release(LeaseLock lock, Duration delay) {
    boolean expired;
    synchronized (this) {
      expired = remaining().isZero();
      ended = true;
      cancelTimer();
    }
    LeaseOutcome outcome = StoreRetry.awaitRelease(lock, lease, delay, sharedLease.leave(delay));
    return expired ? LeaseOutcome.EXPIRED : outcome;
  }

  private synchronized boolean scheduleExpiry(long nanos) {
    if (ended) {
      return false;
    }
    cancelTimer();
    expiresAtNanos = nanos;
    expiryTimer = Timers.schedule(Duration.ofNanos(nanos - System.nanoTime()), this::expire);
    return true;
  }

  private synchronized void cancelTimer() {
    if (expiryTimer != null) {
      expiryTimer.cancel(false);
    }
  }

  private void expire() {
    synchronized (this) {
      if (ended || !remaining().isZero()) {
        return;
      }
      ended = true;
    }
    DirectLeaseOps.expire(lease);
  }
}
