/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Reads the value of a key from the source, such as a database, when the cache does not have it. To
 * set a TTL or tags per value, use a {@link Loader} instead.
 */
@FunctionalInterface
public interface KeyLoader<K, V> {
  /**
   * Loads the value of a key. It must read committed data that is no older than the start of this
   * call, and must be safe to run twice.
   *
   * @return the value, or null if the source has none; null is cached for {@link
   *     CacheBuilder#negativeTimeToLive}
   * @throws Exception if the load failed; callers get it as the cause of a {@link
   *     LoadFailedException}
   */
  @Nullable V load(K key) throws Exception;
}
