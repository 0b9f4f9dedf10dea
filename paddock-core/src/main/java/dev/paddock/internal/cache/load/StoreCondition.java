/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

/** The store's health, as one {@link Flight} has observed it. */
enum StoreCondition {
  HEALTHY,
  /** The store is full. The flight's next attempt still tries to use it. */
  OUT_OF_MEMORY,
  /** The flight loads without the store, because a command failed or its callers skip the store. */
  FAILED;

  boolean isOutage() {
    return this != HEALTHY;
  }
}
