/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc.internal;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spi.Generation;
import dev.paddock.spi.Invalidation;
import dev.paddock.spi.Invalidator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A custom handler that also decides how all other rows reach Redis. */
public interface DeliveryRoute extends Outbox.CustomHandler {

  /** The writer of a row that a relay delivers. */
  long RELAY = 0;

  /** Reads generations from the server on which this route's handler works. */
  Invalidator invalidator();

  /** Whether a custom row may concern other shards than that of its sample key. */
  default boolean spansShards(byte[] custom) {
    return true;
  }

  /** Returns the generation that the invalidator reads, or another reading of it if that fails. */
  default CompletionStage<Generation> generation(CompletionStage<Generation> byInvalidator) {
    return byInvalidator;
  }

  /** Sends a row that is not custom. */
  default CompletionStage<?> send(Invalidation invalidation) {
    return invalidator().send(invalidation);
  }

  /**
   * Runs before each delivery, which counts only if this succeeds.
   *
   * @param custom the payload of a custom row
   * @param writer the id of the thread that has committed the row, or {@link #RELAY}
   */
  CompletionStage<?> announce(Invalidation invalidation, byte @Nullable [] custom, long writer);

  /**
   * Returns a payload that the writer of a row passes to {@link #deliver} in place of the row, or
   * null. Runs on the thread that has committed it.
   */
  default byte @Nullable [] insteadOf(Invalidation invalidation, byte @Nullable [] custom) {
    return null;
  }

  /** Whether this thread's transaction has put values after a clear, which a relay would remove. */
  default boolean hasRefilled() {
    return false;
  }

  /** As {@link #send}, right after Redis has answered the row's {@link #announce}. */
  default CompletionStage<?> sendAnnounced(Invalidation invalidation) {
    return send(invalidation);
  }

  /** Starts a batch and returns its number of confirmed rows, or leaves it to a later relay. */
  default CompletableFuture<Integer> admit(Supplier<CompletableFuture<Integer>> batch) {
    return batch.get();
  }

  /** Whether the application is stopping, so that Redis is expected to be out of reach. */
  default boolean isStopped() {
    return false;
  }

  /** Returns the route for a relay's next batch: this one, or always the same other one. */
  DeliveryRoute forRelay();
}
