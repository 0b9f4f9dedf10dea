/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

/** What a flight has found out about the store. */
enum StoreCondition {
  HEALTHY,
  /** It is out of memory. The next attempt asks it again. */
  FULL,
  /** It has failed the callers, so this process loads without asking it again. */
  FAILED;

  /** Whether results and failures are kept in this process, because the store cannot take them. */
  boolean isOutage() {
    return this != HEALTHY;
  }
}
