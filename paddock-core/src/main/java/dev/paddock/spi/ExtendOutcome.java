/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/** The result of renewing a fill lease. */
public enum ExtendOutcome {
  /** The lease now lasts at least the requested time from when the store renewed it. */
  EXTENDED,
  /** This owner has lost the lease, because it was released or another owner took over. */
  LOST,
  /**
   * The lease's epoch has ended, because the key was written or invalidated or the lease record is
   * gone.
   */
  INVALIDATED
}
