/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Grant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * One caller's access to one cache key that is loaded once in the fleet. A loader ends with a
 * value, an {@link UnstoredResult} or a failure, and the callers that waited for it receive the
 * same.
 */
public interface ProtectedEntry {
  /** Identifies the key within this process. */
  Object id();

  dev.paddock.Cache<?, ?> engine();

  default CacheConfiguration<?, ?> configuration() {
    return engine().configuration();
  }

  /** The grant under which the loader runs, if the engine does not run it itself. */
  default @Nullable Grant grant() {
    return null;
  }

  /** In an early refresh, the cached value. The caller gets it unless it stores a new one. */
  default Cache.@Nullable ValueWrapper hit() {
    return null;
  }

  /** Returns the cached value, the value of another caller's load, or that of the given loader. */
  @Nullable Object get(Supplier<@Nullable Object> loader, Claimant claimant);

  /** The asynchronous form of {@link #get}. Cancelling the result stops waiting. */
  CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, Claimant claimant);

  /** Runs Spring's put for a value that was loaded under this entry's lease, or this thread's. */
  void store(Runnable put);

  /** Whether this thread holds the key's lease from an earlier call in its transaction. */
  default boolean isHeldByThisThread() {
    return false;
  }

  /** Whether an eviction is known to have kept the loaded value out of the cache. */
  default CompletableFuture<Boolean> wasRefused() {
    return completedFuture(false);
  }

  /** Whether equal ids prove that two callers want the same value. */
  default boolean isUnambiguous() {
    return true;
  }

  /** Serializes a value that is not cached, or returns null if that is not possible. */
  byte @Nullable [] snapshot(Object value);

  @Nullable Object restore(byte[] snapshot);
}
