/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** What a flight has found out about the store. */
enum StoreCondition {
  HEALTHY,
  /** The store is out of memory. The next attempt tries it again. */
  FULL,
  /** A command has failed, so the flight loads without the store. */
  FAILED;

  /** Returns whether the store is unusable, so that results and failures are kept locally. */
  boolean isOutage() {
    return this != HEALTHY;
  }
}
