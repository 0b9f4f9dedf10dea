/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

/**
 * Why a {@link dev.paddock.LeaseLock} holds a lock, according to its own records. The store may
 * have lost the lock since it last answered.
 */
public enum LocalHold {
  NONE,

  /** The lock's holder has not released it yet. */
  IN_USE,

  /** The lock has been released, but its minimum hold is not over. */
  MINIMUM_HOLD
}
