/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Work that runs under a lease and returns a result. See {@link LeaseLock#callIfAcquired}.
 *
 * @param <X> the type of exception that the work may throw
 */
@FunctionalInterface
public interface LeaseWork<T, X extends Exception> {
  /**
   * Does the work.
   *
   * @param lease provides the fencing token and reports whether the lock is still held
   * @return the result; null if there is none
   * @throws X if the work fails
   */
  @Nullable T run(Lease lease) throws X;
}
