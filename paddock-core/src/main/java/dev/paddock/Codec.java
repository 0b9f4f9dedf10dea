/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Serializes cache values to bytes and back. {@link Codecs} has codecs for text and bytes, and
 * {@code paddock-jackson} has one for JSON.
 *
 * <p>A codec must be thread-safe and must not keep references to its arguments. It never receives
 * null, because Paddock stores negative entries itself. An empty payload is an ordinary value.
 */
public interface Codec<V> {

  /**
   * Encodes a value.
   *
   * @return the payload, which may be empty; the codec must not modify it afterwards
   * @throws CodecException if the value can't be encoded
   */
  byte[] encode(V value);

  /**
   * Decodes a payload that {@link #encode} produced with the same {@link #schemaVersion()}.
   *
   * @param payload the bytes, which the codec must not modify
   * @return the value, never null
   * @throws RuntimeException if the payload cannot be decoded; a {@link Cache} then counts it as a
   *     miss, and the next load replaces it
   */
  V decode(byte[] payload);

  /**
   * Returns the version of the encoded format. A stored value with another version counts as a
   * miss. Increase it when the format changes, so that old and new processes never misread each
   * other's values during a rolling deployment.
   *
   * @return 0 to 999,999,999; 0 by default
   */
  default int schemaVersion() {
    return 0;
  }
}
