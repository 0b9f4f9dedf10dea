/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.spi.StoreKey;

/**
 * Replaces long keys with short ones that are just as distinct. An application's key can have any
 * length, so a map that limits only the number of its keys needs this to be bounded in bytes.
 */
public final class LongKeys {
  private static final int MAX_LENGTH = 512;
  private static final int SHOWN_CODE_POINTS = 128;

  /** A long key's digest. It is not a string, so that it can never equal a short key. */
  private record Digest(String hex) {}

  private LongKeys() {}

  public static boolean isLong(int keyLength) {
    return keyLength > MAX_LENGTH;
  }

  /** Returns the key itself or, if it is long, its beginning and its digest. */
  public static String shorten(String key) {
    if (!isLong(key.length())) {
      return key;
    }
    String beginning = key.substring(0, key.offsetByCodePoints(0, SHOWN_CODE_POINTS));
    return beginning + "...#" + Sha256.hex(key.getBytes(UTF_8));
  }

  /** Returns an object that is equal for equal keys: the key itself or its digest. */
  public static Object identify(String key) {
    return isLong(key.length()) ? new Digest(Sha256.hex(key.getBytes(UTF_8))) : key;
  }

  static Object identify(StoreKey key) {
    return isLong(key.bytes().length) ? new Digest(Sha256.hex(key.bytes())) : key;
  }
}
