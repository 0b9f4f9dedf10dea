/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What a bulk read has to do with one key, after reading it. */
public sealed interface KeyRead<V> {
  /** A stored value, which is null if the cache has stored a null. */
  record Hit<V>(@Nullable V value) implements KeyRead<V> {}

  /**
   * A miss, or a hit that is due for an early refresh.
   *
   * @param beforeLoad is called before the loader runs, and returns what stores the key's result
   */
  record Claimed<V>(ClaimLoop<V> loop, Function<ActiveLoad, Storer<V>> beforeLoad)
      implements KeyRead<V> {}

  /** A miss that is loaded without a claim, as when protection is off. */
  record Unprotected<V>(Consumer<@Nullable V> store) implements KeyRead<V> {}

  interface Storer<V> {
    /**
     * Starts to store a result, if it is cacheable. The future completes when the caller may
     * return, with false if Redis has turned out to be down.
     */
    CompletableFuture<Boolean> store(@Nullable V value);
  }
}
