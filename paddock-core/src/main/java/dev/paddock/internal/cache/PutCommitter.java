/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Keeps the puts of a transaction from leaving an old row in the cache. */
public interface PutCommitter<K, V> {
  /** Returns the committer of a cache that {@code CacheBuilder} has built. */
  @SuppressWarnings("unchecked") // The engine implements both interfaces with the same types.
  static <K, V> PutCommitter<K, V> of(Cache<K, V> cache) {
    return (PutCommitter<K, V>) cache;
  }

  /**
   * Prepares a put just before the commit that it waits for. The future completes soon, never
   * fails, and may complete on an I/O thread.
   */
  CompletableFuture<DeferredPut> deferPut(K key);

  /**
   * Like {@link Cache#put}, but the value does not stay cached if another write has come since
   * {@link #deferPut}. That write may belong to a transaction that committed later.
   *
   * @param deferred null for a plain put
   */
  void commitPut(
      K key, @Nullable V value, CallOptions<K, V> options, @Nullable DeferredPut deferred);

  CompletableFuture<@Nullable Void> commitPutAsync(
      K key, @Nullable V value, CallOptions<K, V> options, @Nullable DeferredPut deferred);

  /**
   * Follows up on puts that did not wait for the commit. Another caller may have invalidated such a
   * key before the commit, and then loaded the old row. Repeating the put would be no remedy,
   * because it could overwrite the value of a later transaction.
   *
   * <p>It works like {@link Cache#invalidateAllAsync}, but keeps each value that a put has stored.
   * Nothing is queued for replay if the store fails, because a replay would remove good values, and
   * a full queue would clear the cache.
   */
  CompletableFuture<@Nullable Void> invalidateUnlessPut(Collection<? extends K> keys);
}
