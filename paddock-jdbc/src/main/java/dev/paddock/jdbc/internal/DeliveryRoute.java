/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc.internal;

import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.jdbc.Outbox;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A custom handler that also controls how the outbox sends ordinary invalidations to Redis. */
public interface DeliveryRoute extends Outbox.CustomHandler {

  /** Passed instead of the committing thread's ID when a relay delivers a row. */
  long RELAY_WRITER_ID = 0;

  Invalidator invalidator();

  /** Returns whether a custom payload may affect any shard, not only that of its row's key. */
  default boolean spansShards(byte[] payload) {
    return true;
  }

  /** Lets an implementation add a fallback in case reading the {@link Generation} fails. */
  default CompletionStage<Generation> generationWithFallback(
      CompletionStage<Generation> generation) {
    return generation;
  }

  default CompletionStage<?> send(Invalidation invalidation) {
    return invalidator().send(invalidation);
  }

  /**
   * Adds an invalidation to the change log in Redis, so that slow requests cannot store old values.
   * The outbox logs a row before sending it, and both steps must succeed for a delivery to count.
   *
   * @param payload the payload of a custom row
   * @param writer the id of the thread that has committed the row, or {@link #RELAY_WRITER_ID}
   */
  CompletionStage<?> logChange(Invalidation invalidation, byte @Nullable [] payload, long writer);

  /**
   * Returns a payload that the outbox passes to {@link #deliver} in place of this invalidation, or
   * null to send the invalidation as usual. With a replacement, a transaction can avoid evicting
   * the values that it has put. Only the committing thread calls this method; a relay never does.
   */
  default byte @Nullable [] replacementPayload(
      Invalidation invalidation, byte @Nullable [] payload) {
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

  /** Runs a delivery unless {@link #isStopped}. Returns how many rows Redis confirmed. */
  default CompletableFuture<Integer> runUnlessStopped(Supplier<CompletableFuture<Integer>> batch) {
    return batch.get();
  }

  /** Returns whether the application is stopping, so that failures to reach Redis are expected. */
  default boolean isStopped() {
    return false;
  }

  /** Returns the route for a relay's next batch: this one, or one on a second Redis connection. */
  DeliveryRoute forRelay();
}
