/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lease;

import dev.paddock.LeaseOptions;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LossWatch;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a lock in the store after its lease has run out, so that nobody starts the same job while
 * the work goes on. The lease stays lost.
 *
 * <p>ZooKeeper and etcd often keep a lock through an outage that is too long for its holder to be
 * sure of that. Without further renewals, they would free it in the middle of the work.
 */
final class RenewalAfterLoss {
  private final LeaseEngine engine;
  private final LeaseEngine.Grant grant;
  private final long untilNanos;
  private final Instant until;
  private final LongSupplier leaseMillis;
  private volatile boolean stopped;
  private volatile Environment.@Nullable Timer timer;

  RenewalAfterLoss(
      LeaseEngine engine, LeaseEngine.Grant grant, long untilNanos, LongSupplier leaseMillis) {
    this.engine = engine;
    this.grant = grant;
    this.untilNanos = untilNanos;
    this.until =
        Instant.ofEpochMilli(
            engine.env().wallMillis() + (untilNanos - engine.env().nanoTime()) / 1_000_000L);
    this.leaseMillis = leaseMillis;
  }

  /**
   * Returns whether a lock with these options may be renewed after a loss. Work with {@code
   * interruptOnLoss} is meant to make way. With {@code renewUntilReleased}, a leader that an outage
   * has left hung would never get a successor.
   */
  static boolean isAllowed(LeaseStore store, LeaseOptions options) {
    return store instanceof LossWatch
        && !options.isInterruptOnLoss()
        && !LeaseDurations.isRenewedWithoutLimit(options);
  }

  boolean keeps(String lockName) {
    return grant.name().equals(lockName) && untilNanos - engine.env().nanoTime() > 0;
  }

  Instant until() {
    return until;
  }

  /** Renews the lock now, and again until it is stopped, gone from the store or out of time. */
  void renew() {
    long leftMillis = (untilNanos - engine.env().nanoTime()) / 1_000_000L;
    if (stopped || leftMillis <= 0 || engine.isClosed()) {
      stop();
      return;
    }
    long fullMillis = leaseMillis.getAsLong();
    long millis = Math.min(fullMillis, leftMillis);
    // Don't wait for the reply, because a command's timeout can be longer than the lease time.
    timer = engine.schedule(this::renew, fullMillis * 1_000_000L / 3);
    engine
        .gateway()
        .<LeaseExtension>call(
            "EXTEND",
            grant.name(),
            () -> engine.store().extend(grant.name(), grant.owner(), grant.token(), millis),
            (reply, error) -> {
              if (reply != null && !reply.extended()) {
                stop();
              }
            },
            null);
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
