/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Lease;
import dev.paddock.spring.boot.internal.lock.LeasedScopes;
import java.util.Optional;

/**
 * The lease under which the calling thread runs, for its fencing token: that of a {@link Leased}
 * method, a {@link PaddockLockProvider} job or a {@link PaddockLockRegistry} lock. Pass the lease
 * itself to other threads. Publishers and coroutines find it in the Reactor context, under the key
 * {@code Lease.class}.
 */
public final class CurrentLease {
  private CurrentLease() {}

  /**
   * Returns the lease that this thread entered last.
   *
   * @return empty if there is none
   */
  public static Optional<Lease> get() {
    return LeasedScopes.current();
  }
}
