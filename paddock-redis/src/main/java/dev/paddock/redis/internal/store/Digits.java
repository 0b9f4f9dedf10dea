/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

/** Encodes and decodes the fixed-width ASCII numbers of headers and scripts. */
public final class Digits {
  private static final int TOKEN_DIGITS = 19;
  private static final byte[] HEX_DIGITS = {
    '0', '1', '2', '3', '4', '5', '6', '7', '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'
  };

  private Digits() {}

  static void putDecimal(byte[] to, int at, int width, long value) {
    long rest = value;
    for (int i = at + width - 1; i >= at; i--) {
      to[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    if (rest != 0) {
      throw new IllegalArgumentException(value + " does not fit into " + width + " digits");
    }
  }

  static byte[] toDecimal(long value, int width) {
    byte[] digits = new byte[width];
    putDecimal(digits, 0, width, value);
    return digits;
  }

  /** Parses up to 18 digits. Returns -1 if a byte is not a digit. */
  static long parseDecimal(byte[] from, int at, int width) {
    long value = 0;
    for (int i = at; i < at + width; i++) {
      int digit = from[i] - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      value = value * 10 + digit;
    }
    return value;
  }

  public static byte[] encodeToken(long value) {
    return toDecimal(value, TOKEN_DIGITS);
  }

  /** Parses a fencing token of 19 digits. Returns -1 if it is malformed. */
  public static long parseToken(byte[] from) {
    if (from.length != TOKEN_DIGITS) {
      return -1;
    }
    long high = parseDecimal(from, 0, 9);
    long low = parseDecimal(from, 9, 10);
    if (high < 0 || low < 0) {
      return -1;
    }
    long value = high * 10_000_000_000L + low;
    // A negative value means that the long has overflowed.
    return value < 0 ? -1 : value;
  }

  static void putHex(byte[] to, int at, long value) {
    long rest = value;
    for (int i = at + 15; i >= at; i--) {
      to[i] = HEX_DIGITS[(int) (rest & 15)];
      rest >>>= 4;
    }
  }

  static byte[] toHex(long value) {
    byte[] digits = new byte[16];
    putHex(digits, 0, value);
    return digits;
  }

  static boolean isHex(byte[] from, int at) {
    for (int i = at; i < at + 16; i++) {
      byte c = from[i];
      if (!(c >= '0' && c <= '9') && !(c >= 'a' && c <= 'f')) {
        return false;
      }
    }
    return true;
  }

  /** Reads 16 digits that {@link #isHex} has accepted. */
  static long parseHex(byte[] from, int at) {
    long value = 0;
    for (int i = at; i < at + 16; i++) {
      int c = from[i];
      value = (value << 4) | (c <= '9' ? c - '0' : c - 'a' + 10);
    }
    return value;
  }
}
