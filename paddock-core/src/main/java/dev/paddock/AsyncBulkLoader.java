/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link BulkLoader} for an asynchronous source. It returns a stage immediately, so no thread is
 * blocked while it loads. You can pass it wherever a {@code BulkLoader} is expected.
 */
@FunctionalInterface
public interface AsyncBulkLoader<K, V> extends BulkLoader<K, V> {
  /**
   * Starts loading several keys. See {@link BulkLoader#load} for the contract.
   *
   * @return a stage that completes with the values by key
   * @throws Exception if the load could not be started
   */
  CompletionStage<? extends Map<? extends K, ? extends @Nullable V>> loadAsync(
      Set<K> keys, BulkContext<K, V> context) throws Exception;

  /** Blocks until {@link #loadAsync} completes. Paddock itself calls only {@code loadAsync}. */
  @Override
  // Safe, because Paddock checks for an AsyncBulkLoader and calls its loadAsync directly.
  @SuppressWarnings("FunctionalInterfaceMethodChanged")
  default Map<? extends K, ? extends @Nullable V> load(Set<K> keys, BulkContext<K, V> context)
      throws Exception {
    try {
      return loadAsync(keys, context).toCompletableFuture().get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw cause;
      }
      throw new CompletionException(e.getCause());
    }
  }
}
