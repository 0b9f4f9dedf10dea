/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption.programs;

/** How the application has configured its cache. */
public enum CacheSetup {
  DEFAULTS,
  /** Nulls cannot be cached, and the error handler ignores failed puts. */
  LENIENT,
  TRANSACTION_AWARE
}
