/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/** The lock of a ShedLock job that shares its caller's lease, such as a {@code @Leased} one. */
public final class NestedShedLock extends ExtensibleShedLock {
  private final SharedLease sharedLease;

  private NestedShedLock(SharedLease sharedLease, LockConfiguration configuration) {
    super(configuration);
    this.sharedLease = sharedLease;
  }

  /**
   * Shares the calling thread's lease on a lock.
   *
   * @return empty if the thread has no such lease, or holds it through ShedLock
   * @throws LockException if that lease was lost
   */
  public static Optional<SimpleLock> tryShareCallersLease(
      LeaseLock lock, String name, LockConfiguration configuration) {
    for (SharedLease outer : LeaseStack.heldLeases()) {
      if (!outer.heldByShedLock
          && outer.isFor(lock, name)
          && outer.tryAddNestedCall(
              () -> new LockException("The caller's lease on " + name + " was lost"))) {
        return Optional.of(new NestedShedLock(outer, configuration));
      }
    }
    return Optional.empty();
  }

  @Override
  protected void doUnlock() {
    sharedLease.leave().join();
  }

  @Override
  protected Optional<SimpleLock> doExtend(LockConfiguration next) {
    Duration time = TimedLease.leaseTimeFor(next.getLockAtMostFor());
    return tryExtend(
        () -> DirectLeaseOps.extend(sharedLease.lease, time).join(),
        new NestedShedLock(sharedLease, next));
  }
}
