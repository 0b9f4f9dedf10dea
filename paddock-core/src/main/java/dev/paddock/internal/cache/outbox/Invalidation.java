/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.outbox;

import dev.paddock.spi.StoreKey;
import java.util.Arrays;

/**
 * An invalidation that any process on the same store can send, without having built the cache.
 *
 * @param kind what is invalidated
 * @param target the cache's {@link StoreKey#space()}, followed by the key, the tag or nothing
 * @param marginMillis the cache's {@code holdOff} for a key, otherwise its {@code tagSkew}
 * @param markerTtlMillis how long the invalidation timestamp is kept; 0 for a key
 */
public record Invalidation(
    Kind kind, String cache, StoreKey target, long marginMillis, long markerTtlMillis) {

  /** The scope of an invalidation. */
  public enum Kind {
    /** One key. */
    KEY,
    /** All values with a tag. */
    TAG,
    /** The whole cache. */
    ALL
  }

  /** Returns the formatted key without its prefix, the tag in UTF-8, or no bytes for a clear. */
  public byte[] subject() {
    return Arrays.copyOfRange(target.bytes(), target.space().length, target.bytes().length);
  }
}
