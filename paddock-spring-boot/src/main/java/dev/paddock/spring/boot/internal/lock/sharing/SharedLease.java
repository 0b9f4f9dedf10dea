/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOutcome;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.internal.lock.LeaseScope;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A lease that its holder shares with nested calls. The last call to end releases it, because a
 * nested future or publisher can outlive the holder's own call. Unlocking a ShedLock or registry
 * lock can therefore return without releasing the lease. Thread-safe.
 *
 * <p>The outer call cannot wait for nested calls to end, because they may depend on its return. Nor
 * can a nested call wait for its own lease, because the outer call may be waiting for its result.
 *
 * <p>A nested call's durations are ignored, as in ShedLock, because the outer call has already set
 * the lease's durations. {@code @Leased} and ShedLock also share a lease that their thread holds
 * through another lock API. Otherwise they would find the lock taken and silently skip the call.
 *
 * <p>Asynchronous nested calls can run concurrently with each other and with the outer call. A call
 * is nested only if it finds the lease on its thread or in its Reactor context, so unrelated
 * threads never share a lock. {@link LeaseLock} itself is not reentrant, because its callers can
 * pass the lease on.
 */
public final class SharedLease implements LeaseScope.NestedCallLease {
  public final Lease lease;

  /** The outcome of the release after the last sharing call ends. May complete on any thread. */
  public final CompletableFuture<LeaseOutcome> releaseOutcome = new CompletableFuture<>();

  /** Whether ShedLock acquired this lease. If so, a nested ShedLock request must not share it. */
  public final boolean heldByShedLock;

  private final Object issuingLock;
  private final Set<Runnable> lossListeners = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean lossCallbackRegistered = new AtomicBoolean();
  private volatile boolean lost;

  // Guarded by this.
  private int referenceCount = 1;
  private long earliestReleaseNanos = System.nanoTime();

  public SharedLease(Object issuingLock, Lease lease) {
    this(issuingLock, lease, false);
  }

  public SharedLease(Object issuingLock, Lease lease, boolean heldByShedLock) {
    this.heldByShedLock = heldByShedLock;
    this.issuingLock = issuingLock;
    this.lease = lease;
  }

  /** Compares the lock as well as the name, because an adapter may use a different store. */
  public boolean isFor(LeaseLock lock, String name) {
    return issuingLock.equals(lock) && lease.name().equals(name);
  }

  public synchronized boolean isInUse() {
    return referenceCount > 0;
  }

  /**
   * Lets a nested call share this lease.
   *
   * @return false if every call that shared the lease has already left
   * @throws RuntimeException from {@code lossError}, if the holder still runs but lost the lease
   */
  public boolean tryAddNestedCall(Supplier<? extends RuntimeException> lossError) {
    // Check isValid() before isInUse(), or a release in between would look like a lost lease.
    if (lease.isValid()) {
      return tryAddReference();
    }
    if (isInUse()) {
      throw lossError.get();
    }
    return false;
  }

  /** Keeps the lock taken for this long from now. Call it before the lease is shared. */
  public synchronized void holdFor(Duration hold) {
    earliestReleaseNanos = System.nanoTime() + hold.toNanos();
  }

  synchronized boolean hasOneReference() {
    return referenceCount == 1;
  }

  public synchronized boolean tryAddReference() {
    if (referenceCount <= 0) {
      return false;
    }
    referenceCount++;
    return true;
  }

  @Override
  public CompletableFuture<LeaseOutcome> leave() {
    return leave(Duration.ZERO);
  }

  /**
   * Ends one call's share of the lease, and releases the lease if no other call shares it. The
   * future may complete on the store's I/O thread.
   *
   * @param hold how long from now the lock must stay taken, even if another call releases the lease
   * @return how the lease ended; {@code RELEASED} if it is valid and other calls still share it
   */
  public CompletableFuture<LeaseOutcome> leave(Duration hold) {
    long holdNanos;
    boolean last;
    synchronized (this) {
      long now = System.nanoTime();
      holdNanos = Math.max(earliestReleaseNanos - now, hold.toNanos());
      earliestReleaseNanos = now + holdNanos;
      last = --referenceCount <= 0;
    }
    if (!last) {
      return CompletableFuture.completedFuture(lease.outcome().orElse(LeaseOutcome.RELEASED));
    }
    var _ =
        DirectLeaseOps.releaseAfter(lease, Duration.ofNanos(holdNanos))
            .thenAccept(releaseOutcome::complete);
    return releaseOutcome;
  }

  /**
   * Runs the listener at least once when the lease is lost. Unlike a {@link Lease#onLost} callback,
   * the listener can be removed. A long-held lease would otherwise gain a listener per nested call.
   */
  public void addLossListener(Runnable listener) {
    lossListeners.add(listener);
    if (lost) {
      listener.run();
    } else if (!lossCallbackRegistered.getAndSet(true)) {
      DirectLeaseOps.stopOnLoss(
          lease,
          () -> {
            lost = true;
            // A listener may run application code, so give each its own task.
            lossListeners.forEach(DirectLeaseOps.executor(lease)::execute);
          });
    }
  }

  public void removeLossListener(Runnable listener) {
    lossListeners.remove(listener);
  }
}
