/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.CharacterCodingException;
import java.util.UUID;

/** The default {@link KeyFormat}, and a helper for writing your own. */
public final class KeyFormats {
  /** The default limit on the length of a key: 64 KiB. */
  public static final int MAX_BYTES = 64 * 1024;

  private KeyFormats() {}

  /**
   * Returns the default format, which converts keys as follows:
   *
   * <ul>
   *   <li>{@link CharSequence} and {@link Character} are encoded as UTF-8. Unpaired surrogates are
   *       rejected.
   *   <li>{@link Long}, {@link Integer}, {@link Short}, {@link Byte}, {@link java.math.BigInteger},
   *       {@link Boolean} and {@link UUID} use {@code toString()}.
   *   <li>Enums use {@code name()}.
   *   <li>{@code byte[]} is used unchanged.
   *   <li>Any other type is rejected, because its {@code toString()} may differ between processes.
   * </ul>
   */
  public static <K> KeyFormat<K> standard() {
    return KeyFormats::standard;
  }

  private static byte[] standard(Object key) {
    if (key instanceof CharSequence || key instanceof Character) {
      return utf8(key.toString());
    }
    if (key instanceof Long
        || key instanceof Integer
        || key instanceof Short
        || key instanceof Byte
        || key instanceof java.math.BigInteger
        || key instanceof Boolean
        || key instanceof UUID) {
      return key.toString().getBytes(UTF_8);
    }
    if (key instanceof Enum<?> constant) {
      return constant.name().getBytes(UTF_8);
    }
    if (key instanceof byte[] bytes) {
      return bytes.clone();
    }
    throw new IllegalArgumentException(
        "there is no standard format for keys of type "
            + key.getClass().getName()
            + ": give the cache one with keyFormat(...)");
  }

  /**
   * Encodes text as UTF-8.
   *
   * @throws IllegalArgumentException if the text has an unpaired surrogate
   */
  public static byte[] utf8(String text) {
    try {
      return Utf8.encode(text);
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "key of " + text.length() + " characters has an unpaired surrogate: not valid UTF-16", e);
    }
  }
}
