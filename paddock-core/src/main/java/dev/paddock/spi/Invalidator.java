/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import dev.paddock.Cache;
import java.util.concurrent.CompletionStage;

/**
 * Separates describing an invalidation from sending it, for integrations that store it in between,
 * such as a transactional outbox. Not meant to be implemented by applications.
 *
 * <p>Thread-safe and non-blocking. Stages may complete on a thread of the store. Describing checks
 * its arguments as the method of {@link Cache} does, and rejects a cache of another Paddock.
 */
public interface Invalidator {
  /** Describes {@link Cache#invalidate}. */
  <K> Invalidation ofKey(Cache<K, ?> cache, K key);

  /** Describes {@link Cache#invalidateTag}. */
  Invalidation ofTag(Cache<?, ?> cache, String tag);

  /** Describes {@link Cache#clear}. */
  Invalidation ofAll(Cache<?, ?> cache);

  /** Sends an invalidation. Succeeds only if the store has confirmed it, never for a queued one. */
  CompletionStage<?> send(Invalidation invalidation);

  /**
   * Reads the generation of the server that an invalidation goes to, or a combination of those of
   * all shards. An invalidation sent afterwards stays in effect while the generation is unchanged.
   */
  CompletionStage<Generation> generation(Invalidation invalidation, boolean allShards);

  /** Returns the current or an earlier generation of that server, usually without a round trip. */
  CompletionStage<Generation> recentGeneration(Invalidation invalidation);

  /**
   * Replays the queued invalidations of all caches now, and again after the writes in progress.
   * Completes when those attempts have ended, whether or not they succeeded.
   */
  CompletionStage<?> flush();

  /** Returns the Paddock's environment, which the caller must not close. */
  Environment environment();
}
