/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.nio.charset.CharacterCodingException;

/** Codecs for text and bytes. For JSON, use {@code paddock-jackson} or {@code paddock-jackson2}. */
public final class Codecs {
  private static final Codec<String> STRING = new Utf8Codec();
  private static final Codec<byte[]> BYTES = new BytesCodec();

  private Codecs() {}

  /**
   * Returns a codec that stores text as UTF-8. It rejects unpaired surrogates and malformed bytes
   * instead of replacing them.
   */
  public static Codec<String> string() {
    return STRING;
  }

  /** Returns a codec that stores byte arrays unchanged. It copies the array in both directions. */
  public static Codec<byte[]> bytes() {
    return BYTES;
  }

  private static final class Utf8Codec implements Codec<String> {
    @Override
    public byte[] encode(String value) {
      try {
        return Utf8.encode(value);
      } catch (CharacterCodingException e) {
        throw new CodecException(
            "text of " + value.length() + " characters has an unpaired surrogate: not valid UTF-16",
            e);
      }
    }

    @Override
    public String decode(byte[] payload) {
      try {
        return Utf8.decode(payload);
      } catch (CharacterCodingException e) {
        throw new CodecException("payload of " + payload.length + " bytes is not UTF-8", e);
      }
    }

    @Override
    public String toString() {
      return "Codecs.string()";
    }
  }

  private static final class BytesCodec implements Codec<byte[]> {
    @Override
    public byte[] encode(byte[] value) {
      return value.clone();
    }

    @Override
    public byte[] decode(byte[] payload) {
      return payload.clone();
    }

    @Override
    public String toString() {
      return "Codecs.bytes()";
    }
  }
}
