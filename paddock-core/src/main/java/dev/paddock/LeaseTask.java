/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Work that runs under a lease and returns no result. See {@link LeaseLock#runIfAcquired}.
 *
 * @param <X> the type of exception that the work may throw
 */
@FunctionalInterface
public interface LeaseTask<X extends Exception> {
  /**
   * Does the work.
   *
   * @param lease provides the fencing token and reports whether the lock is still held
   * @throws X if the work fails
   */
  void run(Lease lease) throws X;
}
