/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Loader} for an asynchronous source. It returns a stage immediately, so no thread is
 * blocked while it loads. You can pass it wherever a {@code Loader} is expected, and create one
 * with {@link Loader#async}.
 */
@FunctionalInterface
public interface AsyncLoader<K, V> extends Loader<K, V> {
  /**
   * Starts loading a key. See {@link Loader#load} for the contract.
   *
   * @return a stage that completes with the value, or with null if the source has none; the stage
   *     itself must not be null
   * @throws Exception if the load could not be started
   */
  CompletionStage<? extends @Nullable V> loadAsync(K key, LoadContext<K, V> context)
      throws Exception;

  /** Blocks until {@link #loadAsync} completes. Paddock itself calls only {@code loadAsync}. */
  @Override
  // Safe, because Paddock checks for an AsyncLoader and calls its loadAsync directly.
  @SuppressWarnings("FunctionalInterfaceMethodChanged")
  default @Nullable V load(K key, LoadContext<K, V> context) throws Exception {
    try {
      return loadAsync(key, context).toCompletableFuture().get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw cause;
      }
      throw new CompletionException(e.getCause());
    }
  }
}
