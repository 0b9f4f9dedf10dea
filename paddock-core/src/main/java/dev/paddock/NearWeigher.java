/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Computes the weight of a near cache entry for {@link CacheBuilder#nearMaxWeight}. It must be fast
 * and thread-safe, and must not throw.
 */
@FunctionalInterface
public interface NearWeigher<K, V> {

  /**
   * Returns the weight of an entry. It is called once, when the entry is added.
   *
   * @param value the value, or null for a negative entry
   * @return the weight, in the unit of {@code nearMaxWeight}; a negative weight counts as 0
   */
  int weigh(K key, @Nullable V value);
}
