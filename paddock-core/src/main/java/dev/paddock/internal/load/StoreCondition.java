/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** The store's health, as one {@link Flight} has observed it. */
enum StoreCondition {
  HEALTHY,
  /** The store is out of memory. The next attempt tries it again. */
  FULL,
  /** A command has failed or the callers avoid the store, so the flight loads without it. */
  FAILED;

  /** Returns whether the store is unusable, so that results and failures are kept locally. */
  boolean isOutage() {
    return this != HEALTHY;
  }
}
