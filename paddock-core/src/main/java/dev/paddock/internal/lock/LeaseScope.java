/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseOutcome;
import dev.paddock.LeaseWork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Records in a thread-local that work is running under a lease, so that a nested {@code @Leased}
 * call shares the lease instead of being skipped.
 */
public final class LeaseScope {
  private static final ThreadLocal<@Nullable LeaseScope> CURRENT = new ThreadLocal<>();

  /**
   * A lease that is shared with nested calls. The enclosing work leaves the release to this object,
   * because a nested call may outlive that work.
   */
  public interface NestedCallLease {
    /** Called when the enclosing work ends. The future may complete on a store's I/O thread. */
    CompletableFuture<LeaseOutcome> leave();
  }

  /** The {@code LeaseLock} that granted the lease. Only its identity matters. */
  private final Object leaseLock;

  private final Lease lease;
  private @Nullable LeaseScope outer;
  private volatile @Nullable NestedCallLease nestedCallLease;

  LeaseScope(Object leaseLock, Lease lease) {
    this.leaseLock = leaseLock;
    this.lease = lease;
  }

  /** Returns whether this thread is running work under a lease. */
  public static boolean isActive() {
    return CURRENT.get() != null;
  }

  /**
   * Returns the leases under which this thread is running work, for a nested call to reuse.
   *
   * @param begin wraps each lease the first time it is shared; all callers must use the same type
   */
  public static <S extends NestedCallLease> List<S> shareEnclosingLeases(
      Class<S> kind, BiFunction<Object, Lease, S> begin) {
    List<S> shared = new ArrayList<>();
    for (LeaseScope scope = CURRENT.get(); scope != null; scope = scope.outer) {
      if (scope.lease.outcome().orElse(null) == LeaseOutcome.RELEASED) {
        continue;
      }
      NestedCallLease sharing = scope.nestedCallLease;
      if (sharing == null) {
        sharing = begin.apply(scope.leaseLock, scope.lease);
        scope.nestedCallLease = sharing;
      }
      shared.add(kind.cast(sharing));
    }
    return shared;
  }

  <T, X extends Exception> @Nullable T run(LeaseWork<T, X> work) throws X {
    DirectLeaseOps.keepOthersOutUntilReleased(lease);
    outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return work.run(lease);
    } finally {
      CURRENT.set(outer);
    }
  }

  CompletableFuture<LeaseOutcome> releaseUnlessInUse() {
    NestedCallLease shared = nestedCallLease;
    return shared == null ? DirectLeaseOps.releaseAfter(lease, Duration.ZERO) : shared.leave();
  }
}
