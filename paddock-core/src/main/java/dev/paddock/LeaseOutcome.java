/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/** How a lease ended. */
public enum LeaseOutcome {
  /** The lease was released while it was still valid. */
  RELEASED,
  /** The lease expired before it was released, so someone else may have held it in the meantime. */
  EXPIRED,
  /**
   * The lease ended early, because the store lost it or gave it to someone else, or because the
   * {@link LeaseLock} was closed.
   */
  LOST,
  /**
   * The store did not confirm the release. Paddock retries in the background until the store
   * responds or the lease expires.
   */
  UNKNOWN
}
