/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.StoreKey;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A request to advance the invalidation timestamp (barrier) of a tag or a whole cache.
 *
 * @param key the key of the timestamp; see {@link #keyOf}
 * @param space the {@linkplain StoreKey#space() key space} whose subscribers are notified; not
 *     copied
 * @param label identifies the timestamp in that notification
 * @param aheadMillis how far ahead of the store's clock to set the timestamp, to allow for clock
 *     skew between servers; not negative
 * @param ttlMillis the minimum time for which the timestamp is kept; at least 1
 */
// Requests are never compared, so array equality does not matter.
@SuppressWarnings("ArrayRecordComponent")
public record BarrierRequest(
    StoreKey key, byte[] space, String label, long aheadMillis, long ttlMillis) {

  /** Throws {@link IllegalArgumentException} if a number is out of range. */
  public BarrierRequest {
    requireNonNull(key, "key");
    requireNonNull(space, "space");
    requireNonNull(label, "label");
    if (aheadMillis < 0) {
      throw new IllegalArgumentException("aheadMillis must not be negative, is " + aheadMillis);
    }
    if (ttlMillis < 1) {
      throw new IllegalArgumentException("ttlMillis must be at least 1, is " + ttlMillis);
    }
  }

  /**
   * Returns the key of the invalidation timestamp of a tag or a whole cache.
   *
   * @param space the {@linkplain StoreKey#space() key space} of the cache
   * @param tag the tag, or null for the whole cache
   */
  public static StoreKey keyOf(byte[] space, @Nullable String tag) {
    byte[] start = (tag == null ? "pdk:all:" : "pdk:tag:").getBytes(StandardCharsets.US_ASCII);
    byte[] name = tag == null ? new byte[0] : tag.getBytes(StandardCharsets.UTF_8);
    byte[] whole = Arrays.copyOf(start, start.length + space.length + name.length);
    System.arraycopy(space, 0, whole, start.length, space.length);
    System.arraycopy(name, 0, whole, start.length + space.length, name.length);
    return StoreKey.of(whole);
  }
}
