/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Lease;
import dev.paddock.spring.boot.internal.lock.LeaseStack;
import java.util.Optional;

/**
 * Provides the lease, and so the fencing token, of the calling thread's {@link Leased} method, a
 * {@link PaddockLockProvider} job or a {@link PaddockLockRegistry} lock. Pass the lease itself to
 * other threads. Publishers and coroutines find it in the Reactor context, under the key {@code
 * Lease.class}.
 */
public final class CurrentLease {
  private CurrentLease() {}

  /** Returns this thread's innermost lease, or empty if the thread holds none. */
  public static Optional<Lease> get() {
    return LeaseStack.current();
  }
}
