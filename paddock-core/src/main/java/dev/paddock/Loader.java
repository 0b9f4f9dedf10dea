/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the value of a key from the source, with a {@link LoadContext} that controls how the value
 * is stored. If you do not need the context, use a {@link KeyLoader}.
 */
@FunctionalInterface
public interface Loader<K, V> {
  /**
   * Loads the value of a key. It must read committed data that is no older than the start of this
   * call, and must be safe to run twice.
   *
   * @param context provides the stale value and the state of the lease, and sets the value's TTL
   *     and tags
   * @return the value, or null if the source has none; null is cached for {@link
   *     CacheBuilder#negativeTimeToLive}
   * @throws Exception if the load failed; callers get it as the cause of a {@link
   *     LoadFailedException}
   */
  @Nullable V load(K key, LoadContext<K, V> context) throws Exception;

  /** Adapts a loader that needs no context. */
  static <K, V> Loader<K, V> of(KeyLoader<? super K, ? extends V> loader) {
    requireNonNull(loader, "loader");
    return (key, context) -> loader.load(key);
  }

  /**
   * Adapts an asynchronous function, so that no thread is blocked while it loads.
   *
   * @param load starts the load and returns a stage of the value, or of null if the source has none
   */
  static <K, V> AsyncLoader<K, V> async(
      Function<? super K, ? extends CompletionStage<? extends @Nullable V>> load) {
    requireNonNull(load, "load");
    return (key, context) -> load.apply(key);
  }
}
