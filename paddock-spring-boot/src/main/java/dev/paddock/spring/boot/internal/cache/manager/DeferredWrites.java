/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The writes to an {@link OwnCache} that wait for the commit of this thread's transaction. */
record DeferredWrites(OwnCacheState state) {
  boolean defersWrites() {
    return state.transactionAware() && CurrentTransaction.isActive();
  }

  /** Runs a write after the commit, in place of earlier ones. A null key means a clear. */
  void afterCommit(
      @Nullable Object formattedKey, Runnable write, Consumer<RuntimeException> onFailure) {
    CacheTransaction.getOrRegister()
        .afterCommit(
            cacheAndPrefixId(),
            formattedKey,
            () -> {
              try {
                write.run();
              } catch (RuntimeException e) {
                onFailure.accept(e);
              }
            });
  }

  /**
   * Records that the transaction has an outbox row for a key, or for the whole cache if the key is
   * null. If the cache is not transaction-aware, a later put is stored immediately, and the row's
   * delivery then evicts the new value. {@link OwnCachePuts#put} therefore repeats the put after
   * the commit. Another change of the key cancels the repeat.
   *
   * <p>Two writes are not repeated, and so cost a miss: {@code putIfAbsent}, and a direct put of a
   * key that was evicted before the transaction began.
   */
  void markChangedInTransaction(@Nullable Object key) {
    if (!state.transactionAware()
        && !OutboxRecorder.NONE.equals(state.outbox())
        && CurrentTransaction.isActive()) {
      afterCommit(
          key == null ? null : state.formattedKey(state.bindPrefix(key)), () -> {}, _ -> {});
    }
  }

  boolean isChangedInTransaction(Object boundKey) {
    CacheTransaction transaction = CacheTransaction.current();
    return transaction != null
        && transaction.hasChanged(cacheAndPrefixId(), state.formattedKey(boundKey));
  }

  /** Returns whether this thread's transaction will put, evict or clear this key on commit. */
  boolean hasDeferredWrite(Object key) {
    return state.transactionAware() && isChangedInTransaction(key);
  }

  /** Returns an ID for this cache and the thread's key prefix, which is what a clear covers. */
  private String cacheAndPrefixId() {
    return state.name() + "\n" + state.prefixTag().get();
  }
}
