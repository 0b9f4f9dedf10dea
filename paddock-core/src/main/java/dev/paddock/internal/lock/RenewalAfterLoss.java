/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.LeaseOptions;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LossWatch;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a lock in the store after its lease has run out, so that nobody starts the same job while
 * the work goes on. The lease stays lost.
 *
 * <p>ZooKeeper and etcd often keep a lock through an outage that is too long for its holder to be
 * sure of that, and Redis remembers the holder. Without further renewals, they would free the lock
 * in the middle of the work.
 *
 * <p>The price is that a job that hangs keeps its lock until the time limit for renewals has
 * passed. Paddock therefore logs a warning when it keeps a lost lock.
 */
final class RenewalAfterLoss {
  private final LeaseEngine engine;
  private final LeaseEngine.LockGrant grant;
  private final long untilNanos;
  private final Instant until;
  private final LongSupplier leaseMillis;
  private final HolderRetention retention;
  private final Consumer<@Nullable Instant> report;
  private volatile boolean stopped;

  /** When the latest confirmed renewal runs out, or null if the store has confirmed none. */
  private volatile @Nullable Long confirmedUntilNanos;

  private volatile Environment.@Nullable Timer timer;

  /**
   * Takes a callback that gets the renewals' time limit whenever the store confirms one, and null
   * whenever the lock may have become free before its release.
   */
  RenewalAfterLoss(
      LeaseEngine engine,
      LeaseEngine.LockGrant grant,
      long untilNanos,
      LongSupplier leaseMillis,
      HolderRetention retention,
      Consumer<@Nullable Instant> report) {
    this.engine = engine;
    this.grant = grant;
    this.untilNanos = untilNanos;
    this.until =
        Instant.ofEpochMilli(
            engine.env().wallMillis() + (untilNanos - engine.env().nanoTime()) / 1_000_000L);
    this.leaseMillis = leaseMillis;
    this.retention = retention;
    this.report = report;
  }

  /**
   * Returns whether a lock with these options may be renewed after a loss. Work with {@code
   * interruptOnLoss} is meant to make way. With {@code renewUntilReleased}, a leader that an outage
   * has left hung would never get a successor.
   */
  static boolean isAllowed(LeaseStore store, LeaseOptions options) {
    return (store instanceof LossWatch || store instanceof LeaseRetention)
        && !options.isInterruptOnLoss()
        && !LeaseDurations.isRenewedWithoutLimit(options);
  }

  boolean keeps(String lockName) {
    return grant.name().equals(lockName) && untilNanos - engine.env().nanoTime() > 0;
  }

  /** Renews the lock now, and again until it is stopped, gone from the store or out of time. */
  void renew() {
    if (stopped || engine.isClosed()) {
      stop();
      return;
    }
    long now = engine.env().nanoTime();
    long leftMillis = (untilNanos - now) / 1_000_000L;
    if (leftMillis <= 0) {
      giveUp();
      return;
    }
    Long confirmed = confirmedUntilNanos;
    boolean kept = confirmed != null && confirmed - now > 0;
    if (confirmed != null && !kept) {
      report.accept(null);
    }
    long fullMillis = leaseMillis.getAsLong();
    long millis = Math.min(fullMillis, leftMillis);
    // Don't wait for the reply, because a command's timeout can be longer than the lease time.
    long pauseNanos = Math.min(fullMillis * 1_000_000L / 3, retention.maxPauseNanos(kept));
    timer = engine.schedule(this::renew, Math.min(pauseNanos, untilNanos - now));
    engine
        .gateway()
        .<LeaseExtension>call(
            "EXTEND",
            grant.name(),
            () -> retention.extend(millis),
            (reply, error) -> {
              if (reply != null && !stopped) {
                onReply(reply, now);
              }
            },
            null);
  }

  private void onReply(LeaseExtension reply, long sentNanos) {
    if (!reply.extended()) {
      giveUp();
      return;
    }
    long confirmed = sentNanos + reply.millis() * 1_000_000L;
    if (confirmed - engine.env().nanoTime() > 0) {
      confirmedUntilNanos = confirmed;
      report.accept(until);
    }
  }

  /** Ends the renewals before the lock's release, and reports that it is no longer kept. */
  void giveUp() {
    if (!stopped) {
      stop();
      report.accept(null);
    }
  }

  void stop() {
    stopped = true;
    engine.renewalsAfterLoss().remove(this);
    Environment.Timer next = timer;
    if (next != null) {
      next.cancel();
    }
  }
}
