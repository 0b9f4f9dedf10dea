/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Orders the application's puts, evictions and clears of one cache, and replays failed ones as
 * evictions. Of two writes to a key, the one that began later wins, and no replay removes it.
 */
public interface Writes {
  /**
   * A put, or an eviction if it has no value.
   *
   * @param own the loads that are making this change themselves, which it does not fence
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Change(KeyRange range, byte @Nullable [] value, Deleter deleter, List<Grant> own) {}

  /** A change that its caller sends. Call the methods in this order, and one of the last two. */
  interface Write {
    /** Fences the loads in progress. Fails if the store is unreachable. */
    CompletableFuture<?> revoke();

    /** Completes when no earlier command can overtake the change, or after a short time. */
    CompletableFuture<?> turn();

    void succeeded();

    /** Returns whether the change will be replayed. */
    boolean failed(Throwable failure);
  }

  /** What a read has to wait for. */
  interface Pending {
    boolean isDone();

    /** Completes, after a short time at most, with whether the stored value can be trusted. */
    CompletableFuture<Boolean> settled();
  }

  /** Whether no read has anything to wait for. */
  boolean isIdle();

  Write begin(Change change);

  /** Sends a put in the background, unless a later write makes it obsolete first. */
  void put(Change change, Supplier<CompletionStage<?>> send);

  /** Evicts or clears in the background. */
  void evict(Change change);

  /**
   * Evicts what the unconfirmed writes of direct deleters cover through another deleter, without
   * waiting for the commands in progress. For a connection that is stuck at shutdown.
   */
  CompletableFuture<?> finishWith(Deleter spare);

  /** Fences the loads in progress in the background, and leaves values alone. */
  Pending fence(Change change);

  /**
   * Returns the unconfirmed writes of a key, retrying those that failed, or null if it has none.
   */
  @Nullable Pending pending(byte[] key);
}
