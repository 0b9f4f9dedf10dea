/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** When a cache passes on the puts and evictions that are made in a transaction. */
public enum WriteTiming {
  IMMEDIATE,
  AT_COMMIT,
  /** The application's own class may hide a transaction-aware cache. */
  UNKNOWN;

  public static WriteTiming of(Cache cache) {
    if (cache instanceof TransactionAwareCacheDecorator) {
      return AT_COMMIT;
    }
    // Spring's other caches, such as those for a map or Caffeine, never wait for a commit.
    boolean springsOwn = cache.getClass().getName().startsWith("org.springframework.cache.");
    return cache instanceof RedisCache || springsOwn ? IMMEDIATE : UNKNOWN;
  }

  /** Returns whether a write that this thread makes now may wait for a commit. */
  public boolean mayDeferWrite() {
    return this != IMMEDIATE && TransactionSynchronizationManager.isSynchronizationActive();
  }
}
