/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Operations on a lease that skip the executor, so that Paddock's own blocking callers need no
 * virtual thread, of which the application may keep every carrier busy. These futures complete on a
 * store's I/O thread, and must never reach an application. For other {@link Lease} implementations,
 * such as mocks, the public methods are used.
 */
public final class DirectLeaseOps {
  private static volatile Function<LeaseLock, @Nullable LeaseEngineOpener> openerOf = lock -> null;

  private DirectLeaseOps() {}

  /** Lets {@link LeaseLock} share its engine with this class without adding a public method. */
  public static void setOpenerAccessor(Function<LeaseLock, @Nullable LeaseEngineOpener> accessor) {
    openerOf = accessor;
  }

  static @Nullable LeaseEngineOpener openerOf(LeaseLock lock) {
    return openerOf.apply(lock);
  }

  /** Acquires a lease for a caller that waits until the end. Do not cancel the future. */
  public static CompletableFuture<Optional<Lease>> tryAcquire(
      LeaseLock lock, String name, LeaseOptions options) {
    LeaseEngineOpener opener = openerOf.apply(lock);
    return opener == null
        ? lock.tryAcquireAsync(name, options)
        : opener.withEngine(name, engine -> engine.acquireDirectly(name, options));
  }

  public static CompletableFuture<LeaseInspection> inspect(LeaseLock lock, String name) {
    LeaseEngineOpener opener = openerOf.apply(lock);
    return opener == null
        ? lock.inspect(name)
        : opener.withEngine(name, engine -> engine.inspectDirectly(name));
  }

  public static CompletableFuture<ExtensionOutcome> extend(Lease lease) {
    return lease instanceof HeldLease held ? held.sendExtension() : lease.extendAsync();
  }

  public static CompletableFuture<ExtensionOutcome> extend(Lease lease, Duration duration) {
    return lease instanceof HeldLease held
        ? held.sendExtension(duration)
        : lease.extendAsync(duration);
  }

  public static CompletableFuture<LeaseOutcome> releaseAfter(Lease lease, Duration delay) {
    return lease instanceof HeldLease held ? held.sendRelease(delay) : lease.releaseAfter(delay);
  }

  /** Frees a lease under which no work ran, so its minimum hold does not apply. */
  public static void releaseUnused(Lease lease) {
    var _ = releaseUnusedAsync(lease);
  }

  public static CompletableFuture<?> releaseUnusedAsync(Lease lease) {
    return lease instanceof HeldLease held ? held.releaseUnused() : lease.releaseAsync();
  }

  /** Declares that the lease is sure to be released, when its work or its time limit ends. */
  public static void keepOthersOutUntilReleased(Lease lease) {
    if (lease instanceof HeldLease held) {
      held.keepOthersOutUntilReleased();
    }
  }

  /** Declares that the lease is released when its thread unlocks it or ends, however late. */
  public static void keepOthersOutWithoutLimit(Lease lease) {
    if (lease instanceof HeldLease held) {
      held.keepOthersOutWithoutLimit();
    }
  }

  /**
   * Stops work when its lease is lost. Unlike {@link Lease#onLost}, this does not replace the
   * warning, because the work may ignore an interrupt or a cancellation.
   */
  public static void stopOnLoss(Lease lease, Runnable stop) {
    if (lease instanceof HeldLease held) {
      held.addLossCallback(stop, false);
    } else {
      lease.onLost(stop);
    }
  }

  /** Undoes {@link #keepOthersOutUntilReleased}, and corrects a warning that the lock is kept. */
  public static void stopKeeping(Lease lease) {
    if (lease instanceof HeldLease held) {
      held.stopKeeping();
    }
  }

  /** Frees a lease whose holder has run out of time, and reports it as lost. */
  public static void expire(Lease lease) {
    if (lease instanceof HeldLease held) {
      held.stopKeeping();
      held.markLost(null);
    }
    var _ = lease.releaseAsync();
  }

  /** Returns the executor on which to pass a result on to the application. */
  public static Executor executor(Lease lease) {
    return lease instanceof HeldLease held ? held.completionExecutor() : Runnable::run;
  }

  /** Returns whether and why this process holds a lock. The cost grows with its leases. */
  public static LocalHold localHold(LeaseLock lock, String name) {
    LeaseEngineOpener opener = openerOf.apply(lock);
    return opener == null ? LocalHold.NONE : opener.localHold(name);
  }

  /** Submits a task to a lock's executor. Returns false if the lock is closed or is a mock. */
  public static boolean tryExecute(LeaseLock lock, Runnable task) {
    LeaseEngineOpener opener = openerOf.apply(lock);
    return opener != null && opener.tryExecute(task);
  }
}
