/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import dev.paddock.WaitObserver;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Describes a caller to the waiting policy and the load limit.
 *
 * @param method identifies the code that loads, whose load times are compared; null if unknown
 * @param holdsConnection whether the caller holds a database connection that its load would use
 * @param waitedNanos how long the call has waited before, which counts towards {@code maxWait}
 * @param awaitedLoads how many loads it has waited for in that time
 * @param sharingFailed whether it has waited for results of this key that it could not use
 * @param holdsLock whether it may hold a lock that a load is waiting for. It is asked on any
 *     thread, and only when a load is overdue
 * @param observer is notified of the call's waits, unless its loader is an observer itself
 */
public record Claimant(
    @Nullable Object method,
    boolean holdsConnection,
    long waitedNanos,
    int awaitedLoads,
    boolean sharingFailed,
    BooleanSupplier holdsLock,
    @Nullable WaitObserver observer) {
  public static final Claimant UNKNOWN = new Claimant(null, false, 0, false);

  public Claimant(
      @Nullable Object method, boolean holdsConnection, long waitedNanos, boolean sharingFailed) {
    this(method, holdsConnection, waitedNanos, 0, sharingFailed, () -> false);
  }

  public Claimant(
      @Nullable Object method,
      boolean holdsConnection,
      long waitedNanos,
      int awaitedLoads,
      boolean sharingFailed,
      BooleanSupplier holdsLock) {
    this(method, holdsConnection, waitedNanos, awaitedLoads, sharingFailed, holdsLock, null);
  }

  /** A loader that describes its caller. */
  public interface Source {
    Claimant claimant();
  }

  public Claimant afterFailedSharing() {
    return new Claimant(
        method, holdsConnection, waitedNanos, awaitedLoads, true, holdsLock, observer);
  }

  public Claimant afterLoads(int loads) {
    return new Claimant(
        method, holdsConnection, waitedNanos, loads, sharingFailed, holdsLock, observer);
  }

  public Claimant observedBy(@Nullable WaitObserver waits) {
    return new Claimant(
        method, holdsConnection, waitedNanos, awaitedLoads, sharingFailed, holdsLock, waits);
  }
}
