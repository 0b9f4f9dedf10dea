/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

/** The result of {@link FillStore#put}. */
public enum PutOutcome {
  /** The value was stored. */
  STORED,
  /** The request arrived after its deadline and had no effect. */
  TOO_LATE,
  /** The value was not stored, because the store is out of memory. */
  REFUSED
}
