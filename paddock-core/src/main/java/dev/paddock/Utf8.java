/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;

/** Strict UTF-8 conversion. It rejects malformed input, which {@link String} silently replaces. */
final class Utf8 {
  private static final char REPLACEMENT_CHARACTER = '\uFFFD';

  private Utf8() {}

  static byte[] encode(String text) throws CharacterCodingException {
    // Text without surrogates cannot be malformed, so the faster getBytes is safe.
    if (!hasSurrogates(text)) {
      return text.getBytes(UTF_8);
    }
    ByteBuffer encoded = UTF_8.newEncoder().encode(CharBuffer.wrap(text));
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }

  static String decode(byte[] bytes) throws CharacterCodingException {
    String quick = new String(bytes, UTF_8);
    // U+FFFD may be real text or a substitute for malformed bytes. The strict decoder finds out.
    return quick.indexOf(REPLACEMENT_CHARACTER) < 0
        ? quick
        : UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
  }

  private static boolean hasSurrogates(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }
}
