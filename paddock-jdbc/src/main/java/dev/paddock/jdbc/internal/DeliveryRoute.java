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

/** A custom handler that also controls how key, tag and clear invalidations reach Redis. */
public interface DeliveryRoute extends Outbox.CustomHandler {

  /** Passed instead of the committing thread's ID when a relay delivers a row. */
  long RELAY = 0;

  /** Returns the invalidator for the server that this route delivers to. */
  Invalidator invalidator();

  /** Returns whether a custom row may affect shards other than its sample key's. */
  default boolean spansShards(byte[] custom) {
    return true;
  }

  /** Returns the server's {@link Generation}. A route may add a fallback for a failed read. */
  default CompletionStage<Generation> generation(CompletionStage<Generation> byInvalidator) {
    return byInvalidator;
  }

  /** Sends the invalidation of a key, a tag or a whole cache. */
  default CompletionStage<?> send(Invalidation invalidation) {
    return invalidator().send(invalidation);
  }

  /**
   * Adds a row's change to the change log in Redis, before the row is sent. The row counts as
   * delivered only if this succeeds.
   *
   * @param custom the payload of a custom row
   * @param writer the id of the thread that has committed the row, or {@link #RELAY}
   */
  CompletionStage<?> logChange(Invalidation invalidation, byte @Nullable [] custom, long writer);

  /**
   * Returns a payload to pass to {@link #deliver} instead of sending the row, or null to send the
   * row. It lets a transaction keep its own puts, so only the committing thread calls it, never a
   * relay.
   */
  default byte @Nullable [] replacementPayload(
      Invalidation invalidation, byte @Nullable [] custom) {
    return null;
  }

  /** Returns whether this thread's transaction has put values into a cache after clearing it. */
  default boolean hasPutsAfterClear() {
    return false;
  }

  /** Like {@link #send}, but called right after Redis has confirmed {@link #logChange}. */
  default CompletionStage<?> sendAfterLogging(Invalidation invalidation) {
    return send(invalidation);
  }

  /** Delivers a batch and counts its confirmed rows. A stopped route leaves them in the table. */
  default CompletableFuture<Integer> runUnlessStopped(Supplier<CompletableFuture<Integer>> batch) {
    return batch.get();
  }

  /** Returns whether the application is stopping, so that failures to reach Redis are expected. */
  default boolean isStopped() {
    return false;
  }

  /** Returns the route for a relay's next batch: this route, or its one fallback route. */
  DeliveryRoute forRelay();
}
