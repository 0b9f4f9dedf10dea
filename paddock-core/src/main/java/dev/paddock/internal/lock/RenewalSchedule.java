/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.ExtensionOutcome;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.internal.Checks;
import dev.paddock.spi.Environment;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a lease is renewed, by how much, and when its renewals end. {@link HeldLease} sends
 * them. The lease's lock guards every method, unless its comment says otherwise.
 */
final class RenewalSchedule {
  /**
   * The number of unanswered renewals in a row that are retried sooner than usual. For a lease of
   * 30 seconds, their pauses double from 20 ms. An outage thus costs a lock at most 17 renewals, or
   * 11 if they are refused.
   */
  private static final int QUICK_RETRIES = 7;

  /** How often a lease of 15 to 30 seconds is renewed. */
  static final long USUAL_INTERVAL_NANOS = 5_000_000_000L;

  private final LeaseEngine engine;
  private final Environment env;
  private final LeaseValidity validity;
  private final Runnable renew;
  private final long leaseTimeMillis;
  private final long minHoldEndNanos;
  private boolean automatic;
  private long untilNanos;
  private boolean inProgress;
  private boolean limitReached;
  private int quickRetriesLeft = QUICK_RETRIES;
  private Environment.@Nullable Timer timer;
  private volatile @Nullable String lastFailure;
  private volatile boolean lastUnanswered;

  /** Takes the task that a due renewal runs, which must call {@link #begin} first. */
  RenewalSchedule(
      LeaseEngine engine,
      LeaseEngine.LockGrant grant,
      LeaseOptions options,
      long acquiredNanos,
      LeaseValidity validity,
      Runnable renew) {
    this.engine = engine;
    this.env = engine.env();
    this.validity = validity;
    this.renew = renew;
    this.leaseTimeMillis = Checks.millisRoundedUp(options.leaseTime());
    this.minHoldEndNanos = acquiredNanos + options.holdAtLeast().toNanos();
    Duration renewFor = options.holdTimeMax();
    long wantedMillis = LeaseDurations.wantedLeaseMillis(options);
    boolean exceedsStoreLimit =
        wantedMillis > LeaseDurations.clampToStore(wantedMillis, engine.store());
    this.automatic = renewFor != null || exceedsStoreLimit;
    this.untilNanos =
        grant.sentNanos()
            + Math.max(wantedMillis, renewFor == null ? 0 : Checks.millisRoundedUp(renewFor))
                * 1_000_000L;
  }

  void start() {
    if (automatic) {
      timer = engine.schedule(renew, intervalNanos());
    }
  }

  /** Brings the first renewal forward, unless the lease is renewed that often anyway. */
  void renewSoon(long delayNanos) {
    if (timer != null && delayNanos < intervalNanos()) {
      timer.cancel();
      timer = engine.schedule(renew, delayNanos);
    }
  }

  void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  boolean isAutomatic() {
    return automatic;
  }

  /** Returns the time at which automatic renewals end. */
  long untilNanos() {
    return untilNanos;
  }

  /** Returns the rest of the minimum hold, which is negative after its end. Needs no lock. */
  long minHoldLeftNanos(long now) {
    return minHoldEndNanos - now;
  }

  /** Returns the lease time, or the rest of the minimum hold if that is longer. Needs no lock. */
  long wantedLeaseMillis() {
    return Math.max(leaseTimeMillis, (minHoldLeftNanos(env.nanoTime()) + 999_999) / 1_000_000L);
  }

  /** Returns {@link #wantedLeaseMillis} within the store's limits. Needs no lock. */
  long clampedLeaseMillis() {
    return LeaseDurations.clampToStore(wantedLeaseMillis(), engine.store());
  }

  /** Returns the length of an automatic extension, capped at the time that the holder requested. */
  long extensionMillis() {
    long until = automatic ? untilNanos : validity.untilNanos();
    return Math.max(1, Math.min(clampedLeaseMillis(), (until - env.nanoTime()) / 1_000_000L));
  }

  /** Returns whether the renewal that has come due is needed. If so, {@link #end} must follow. */
  boolean begin() {
    timer = null;
    if (inProgress) {
      return false;
    }
    if (!validity.isExpired() && lastsLongEnough()) {
      // Stop renewing, as the lease now lasts long enough. The loss timer reports its expiry.
      limitReached = true;
      return false;
    }
    // The lease may have expired while this process was paused. No renewal is sent then, so the
    // loss warning must not blame one.
    inProgress = !validity.isExpired();
    return true;
  }

  /** Ends the renewal in progress, and schedules the next if the lease is still held. */
  void end(ExtensionOutcome outcome, long sentNanos, boolean held) {
    inProgress = false;
    if (held) {
      timer = engine.schedule(renew, nextDelayNanos(outcome, sentNanos));
    }
  }

  /** Keeps renewing the lease until the given time, unless it already lasts that long. */
  void renewUntil(long newUntilNanos) {
    if (newUntilNanos - untilNanos <= 0) {
      return;
    }
    untilNanos = newUntilNanos;
    if (!lastsLongEnough()) {
      automatic = true;
      limitReached = false;
      if (timer == null && !inProgress) {
        long surplusNanos = Math.max(0, validity.leftNanos() - clampedLeaseMillis() * 1_000_000L);
        timer = engine.schedule(renew, surplusNanos + intervalNanos());
      }
    }
  }

  /** Records that an extension has failed, whether automatic or not. Needs no lock. */
  void recordFailure(StoreException error) {
    lastFailure = error.getMessage();
    lastUnanswered = error.mayHaveHappened();
  }

  void recordSuccess() {
    lastFailure = null;
  }

  /** Returns why the latest extension failed, or null if none did. Needs no lock. */
  @Nullable String lastFailure() {
    return lastFailure;
  }

  /** Returns why the lease has run out of time, and counts a renewal in progress as failed. */
  LeaseEvent.LossReason recordExpiry() {
    if (inProgress && lastFailure == null) {
      lastFailure = "no answer arrived in time";
    }
    return limitReached ? LeaseEvent.LossReason.HELD_TOO_LONG : LeaseEvent.LossReason.RAN_OUT;
  }

  /**
   * Returns between a sixth and a third of the lease time. An outage can begin just before a
   * renewal is due, and what is then left of a default lease must outlast a Redis Cluster's
   * failover, which takes about 20 seconds.
   */
  private long intervalNanos() {
    long leaseNanos = clampedLeaseMillis() * 1_000_000L;
    return Math.min(leaseNanos / 3, Math.max(leaseNanos / 6, USUAL_INTERVAL_NANOS));
  }

  /** Returns whether the lease already lasts as long as requested, allowing for clock drift. */
  private boolean lastsLongEnough() {
    // Stores deduct about 1% of a lease time for drift.
    long slackNanos = clampedLeaseMillis() * 10_000L + 5_000_000L;
    return untilNanos - validity.untilNanos() < slackNanos;
  }

  /**
   * Chooses when to renew next. A renewal without an answer may only have met a dead connection, of
   * which a pool can hold several. Its retry therefore comes soon, and the pauses double up to the
   * usual one. After a refusal, another connection would fare no better.
   */
  private long nextDelayNanos(ExtensionOutcome outcome, long sentNanos) {
    if (outcome == ExtensionOutcome.EXTENDED) {
      quickRetriesLeft = QUICK_RETRIES;
      return intervalNanos() - (env.nanoTime() - sentNanos);
    }
    long pause = intervalNanos() / 2;
    if (lastUnanswered && quickRetriesLeft > 0) {
      pause >>= quickRetriesLeft--;
    }
    // Make a last attempt shortly before the lease ends, instead of sleeping through its end.
    long lastAttempt = validity.leftNanos() - intervalNanos() / 10;
    return lastAttempt > 0 ? Math.min(pause, lastAttempt) : pause;
  }
}
