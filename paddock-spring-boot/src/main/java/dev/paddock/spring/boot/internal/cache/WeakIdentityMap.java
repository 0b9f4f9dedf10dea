/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ConcurrentReferenceHashMap;

/** A weak map that hashes keys by identity, as a cache's own hashCode may read all its data. */
public final class WeakIdentityMap<K, V> extends ConcurrentReferenceHashMap<K, V> {
  public WeakIdentityMap() {
    super(16, ReferenceType.WEAK);
  }

  @Override
  protected int getHash(@Nullable Object key) {
    // Spread the hash, because the map picks a segment by the high bits.
    return System.identityHashCode(key) * 0x9E3779B9;
  }
}
