/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** The store's health, as one {@link Flight} has observed it. */
enum StoreCondition {
  HEALTHY,
  /** Unlike after {@link #FAILED}, the flight's next attempt still uses the store. */
  OUT_OF_MEMORY,
  /** The flight loads without the store, because a command failed or its callers skip the store. */
  FAILED;

  /** Returns whether the store is unusable, so that results and failures are kept locally. */
  boolean isOutage() {
    return this != HEALTHY;
  }
}
