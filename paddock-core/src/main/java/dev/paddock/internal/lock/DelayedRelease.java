/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.spi.LeaseExpiry;
import dev.paddock.spi.LeaseExtension;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps a released lease in the store until its minimum hold or its release delay is over. */
final class DelayedRelease {
  /*
   * Until the delay is over, this class keeps the lease by setting its expiry, which works even if
   * this process dies. If the store cannot do that, the lease is renewed instead. An ordinary
   * release follows, because a store's own expiry can be late and notifies nobody. One step runs at
   * a time.
   */
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final long MIN_RETRY_DELAY_NANOS = 20_000_000L;
  private static final long MAX_RETRY_DELAY_NANOS = 1_000_000_000L;

  /** Beyond this many delayed releases, leases are left to expire if the store supports that. */
  private static final int MAX_DELAYED_RELEASES = 10_000;

  private final LeaseEngine engine;
  private final String name;
  private final String owner;
  private final long token;
  private final long releaseAtNanos;

  private final long releaseRetryWindowNanos;
  private final BooleanSupplier isLossLogged;

  /** The time until which the store is known to keep the lease. */
  private volatile long storeExpiryNanos;

  private volatile boolean extensionConfirmed;
  private volatile boolean warnedOfEarlyEnd;

  DelayedRelease(
      LeaseEngine engine,
      String name,
      String owner,
      long token,
      long storeExpiryNanos,
      long releaseAtNanos,
      long releaseRetryWindowNanos,
      BooleanSupplier isLossLogged) {
    this.engine = engine;
    this.name = name;
    this.owner = owner;
    this.token = token;
    this.storeExpiryNanos = storeExpiryNanos;
    this.releaseAtNanos = releaseAtNanos;
    this.releaseRetryWindowNanos = releaseRetryWindowNanos;
    this.isLossLogged = isLossLogged;
  }

  /**
   * Extends the lease, or releases it if the delay is over. The callback receives whether the store
   * still had the lease, or null if that is unknown.
   */
  void extendOrRelease(Consumer<@Nullable Boolean> then) {
    long now = engine.env().nanoTime();
    if (releaseAtNanos - now <= 0 || engine.isClosed()) {
      release(then);
      return;
    }
    engine.delayedReleases().add(this);
    long leftMillis = (releaseAtNanos - now + 999_999) / 1_000_000L;
    boolean expires = engine.store() instanceof LeaseExpiry;
    long millis = expires ? leftMillis : LeaseDurations.clampToStore(leftMillis, engine.store());
    engine
        .gateway()
        .<LeaseExtension>call(
            expires ? "RELEASE" : "EXTEND",
            name,
            () -> keepInStoreFor(millis),
            (reply, error) -> {
              if (reply == null) {
                retry();
              } else if (reply.extended()) {
                onExtended(now + millis * 1_000_000L, reply.millis(), expires);
              } else {
                // If an earlier extension succeeded, wait until the delay is over before releasing.
                // On Redlock, the loss may just mean that some servers have restarted and cannot
                // vote yet. The other servers still have the lease, and keep other holders out.
                if (extensionConfirmed) {
                  scheduleExtendOrRelease(Long.MAX_VALUE);
                } else {
                  release(released -> {});
                }
              }
              then.accept(reply == null ? null : reply.extended());
              // Warn after the callback, which may log this loss itself.
              if (reply != null && !reply.extended()) {
                warnIfEarly(
                    engine.env().nanoTime(),
                    "the store has lost it, so another holder may already have run");
              }
            },
            null);
  }

  private CompletionStage<LeaseExtension> keepInStoreFor(long millis) {
    return engine.store() instanceof LeaseExpiry store
        ? store
            .expireAfter(name, owner, millis)
            .thenApply(kept -> kept ? new LeaseExtension(true, millis) : LeaseExtension.LOST)
        : engine.store().extend(name, owner, token, millis);
  }

  private void onExtended(long keptUntilNanos, long grantedMillis, boolean expires) {
    extensionConfirmed = true;
    storeExpiryNanos = keptUntilNanos;
    long longestMillis = engine.store().leaseTimeMax().toMillis();
    if (releaseAtNanos - keptUntilNanos > 0) {
      scheduleExtendOrRelease(grantedMillis * 1_000_000L / 3);
    } else if (expires && engine.delayedReleases().size() > MAX_DELAYED_RELEASES) {
      engine.delayedReleases().remove(this);
    } else if (grantedMillis > longestMillis) {
      // Send the expiry again later, to restore the lease on any Redlock server that restarts.
      scheduleExtendOrRelease(longestMillis * 1_000_000L / 3);
    } else {
      scheduleExtendOrRelease(Long.MAX_VALUE);
    }
  }

  private void retry() {
    long now = engine.env().nanoTime();
    long leftNanos = storeExpiryNanos - now;
    if (leftNanos <= 0) {
      warnIfEarly(now, "the store is unreachable");
      scheduleExtendOrRelease(MAX_RETRY_DELAY_NANOS);
    } else {
      scheduleExtendOrRelease(
          Math.max(MIN_RETRY_DELAY_NANOS, Math.min(MAX_RETRY_DELAY_NANOS, leftNanos / 6)));
    }
  }

  private void scheduleExtendOrRelease(long delayNanos) {
    engine.schedule(
        () -> extendOrRelease(kept -> {}),
        Math.min(delayNanos, releaseAtNanos - engine.env().nanoTime()));
  }

  private void release(Consumer<@Nullable Boolean> then) {
    engine.delayedReleases().remove(this);
    engine.releaseOrHandOver(
        new LeaseEngine.UnsentRelease(name, owner, releaseRetryWindowNanos, then));
  }

  /** Returns whether the store is known to keep the named lock for this release. */
  boolean keeps(String lockName) {
    return name.equals(lockName) && storeExpiryNanos - engine.env().nanoTime() > 0;
  }

  /** Warns if closing the {@code LeaseLock} frees the lease earlier or later than requested. */
  void onClose() {
    if (!extensionConfirmed && storeExpiryNanos - releaseAtNanos > 0) {
      LeaseEngine.warnUnreleased(name);
    }
    warnIfEarly(storeExpiryNanos, "the lock was closed");
  }

  private void warnIfEarly(long endNanos, String reason) {
    if (releaseAtNanos - endNanos > 0 && !warnedOfEarlyEnd && !isLossLogged.getAsBoolean()) {
      warnedOfEarlyEnd = true;
      LOGGER.log(
          System.Logger.Level.WARNING,
          "Lease {0} may become free before its minimum hold time is over: {1}",
          name,
          reason);
    }
  }
}
