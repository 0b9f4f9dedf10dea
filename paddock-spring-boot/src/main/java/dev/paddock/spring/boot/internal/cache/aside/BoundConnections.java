/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the Redis connection that Spring has bound to the calling thread. */
final class BoundConnections {
  private BoundConnections() {}

  static @Nullable Object connectionHolder(RedisTemplate<?, ?> template) {
    return TransactionSynchronizationManager.getResource(template.getRequiredConnectionFactory());
  }

  /** Returns whether the connection belongs to a read-write Spring transaction. */
  static boolean isTransactionManaged(@Nullable Object holder) {
    return CurrentTransaction.isReadWrite()
        && holder instanceof ResourceHolderSupport support
        && support.isSynchronizedWithTransaction();
  }
}
