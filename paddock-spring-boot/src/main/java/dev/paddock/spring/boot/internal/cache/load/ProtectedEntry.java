/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One caller's access to a cache key whose load Paddock shares or limits. */
public interface ProtectedEntry {
  interface ResultStorer {
    /** Runs Spring's put. The result completes when the caller may return. */
    CompletableFuture<?> put(Runnable put);

    /** Receives a result that must not be cached, as when {@code unless} rejects it. */
    default void onUncacheable(@Nullable Object result) {}
  }

  /** Identifies the cache key within this process. */
  Object id();

  Protector protector();

  default String cacheName() {
    return protector().name();
  }

  default boolean isRefresh() {
    return false;
  }

  /** Returns the cached value, the value of another caller's load, or that of the given loader. */
  @Nullable Object getOrLoad(
      ClaimLoop.Loader<Object, RuntimeException> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent);

  /** Works like {@link #getOrLoad}, asynchronously. It stops waiting when the caller cancels. */
  CompletableFuture<@Nullable Object> getOrLoadAsync(
      Function<ActiveLoad, CompletableFuture<@Nullable Object>> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent,
      CompletableFuture<?> cancelled);

  /** Runs Spring's put for a method that ran without a lease, unless that would be unsafe. */
  default void putWithoutLease(Runnable put) {
    put.run();
  }

  /** May leave Spring's put of a nested call's result with the outer load of the same key. */
  default void holdNestedPut(ActiveLoad outer, SharedLoad.ResultPut put, @Nullable Object result) {}

  /** Prepares to store a load's result. It is called on the thread that will run the method. */
  ResultStorer newResultStorer(ActiveLoad load);
}
