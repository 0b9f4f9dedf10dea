/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

public enum CacheUsage {
  ADOPTED,
  COORDINATED,
  CACHE_ASIDE
}
