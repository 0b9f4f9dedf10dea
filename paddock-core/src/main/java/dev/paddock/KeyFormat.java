/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Converts cache keys to bytes. The default, {@link KeyFormats#standard()}, supports text,
 * integers, booleans, UUIDs, enums and byte arrays. For other types, pass a format to {@link
 * CacheBuilder#keyFormat}:
 *
 * <pre>{@code
 * KeyFormat<Seat> format = seat -> KeyFormats.utf8(seat.row() + "/" + seat.number());
 * }</pre>
 *
 * <p>Different keys must produce different bytes. Equal keys must produce the same bytes in every
 * process and every version of the application.
 */
@FunctionalInterface
public interface KeyFormat<K> {
  /**
   * Converts a key to bytes.
   *
   * @return at most {@link #maxBytes()} bytes; an empty array is a valid key
   * @throws IllegalArgumentException if the key cannot be converted
   */
  byte[] format(K key);

  /** Returns the longest key that the cache accepts, in bytes. */
  default int maxBytes() {
    return KeyFormats.MAX_BYTES;
  }
}
