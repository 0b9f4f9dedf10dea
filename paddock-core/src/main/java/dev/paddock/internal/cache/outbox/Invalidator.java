/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.outbox;

import dev.paddock.Cache;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletionStage;

/**
 * Creates invalidations that the outbox can save and send later. {@link Invalidators} supplies one.
 *
 * <p><b>Errors.</b> {@link #ofKey}, {@link #ofTag} and {@link #ofAll} check their arguments like
 * the corresponding methods of {@link Cache}. They throw {@link IllegalArgumentException} if the
 * cache belongs to another {@code Paddock}.
 *
 * <p><b>Threads.</b> An invalidator is thread-safe and never blocks. Its stages may complete on one
 * of the store's threads.
 */
public interface Invalidator {
  /** Creates the invalidation that {@link Cache#invalidate} would send, without sending it. */
  <K> Invalidation ofKey(Cache<K, ?> cache, K key);

  /** Creates the invalidation that {@link Cache#invalidateTag} would send, without sending it. */
  Invalidation ofTag(Cache<?, ?> cache, String tag);

  /** Creates the invalidation that {@link Cache#clear} would send, without sending it. */
  Invalidation ofAll(Cache<?, ?> cache);

  /**
   * Sends an invalidation to the store. The stage succeeds only if the store has confirmed it. An
   * invalidation that was merely queued for a retry does not count as a success.
   */
  CompletionStage<?> send(Invalidation invalidation);

  /**
   * Reads the generation of the server that an invalidation would go to. Use it to find out whether
   * a restart or failover may have lost the invalidation. Read the generation before sending. The
   * invalidation has not been lost as long as later reads return the same generation.
   *
   * @param allShards whether to return one generation that covers all shards
   */
  CompletionStage<Generation> generation(Invalidation invalidation, boolean allShards);

  /**
   * Like {@link #generation} for one server, but usually needs no round trip. The result may
   * therefore be an earlier generation than the current one.
   */
  CompletionStage<Generation> recentGeneration(Invalidation invalidation);

  /**
   * Retries the queued invalidations of all caches immediately, and again when the writes in
   * progress have ended.
   *
   * @return a stage that completes when those attempts have ended, whether or not they succeeded
   */
  CompletionStage<?> flush();

  /** Returns the environment of the {@code Paddock}. The caller must not close it. */
  Environment environment();
}
