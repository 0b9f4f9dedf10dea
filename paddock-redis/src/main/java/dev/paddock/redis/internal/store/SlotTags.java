/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** Builds keys, such as lease keys, that are in the same cluster slot as a given value key. */
public final class SlotTags {
  /*
   * A key's slot is its CRC16 (XMODEM) modulo 16384. If there is text between the first '{' and the
   * next '}', only that hash tag is hashed. The value key cannot serve as the tag, because it may
   * be empty or have braces of its own. Instead, a table provides a short tag for each slot.
   *
   * The table is part of the protocol, so all versions must agree on it. Each slot's tag is the
   * first string that hashes to it, ordered by length and then alphabetically.
   */
  static final int SLOT_COUNT = 16384;

  private static final byte[] TAG_ALPHABET =
      "0123456789abcdefghijklmnopqrstuvwxyz".getBytes(US_ASCII);
  private static final byte[] LEASE_KEY_PREFIX = "pdk:{".getBytes(US_ASCII);
  private static final byte[] FENCE_KEY_PREFIX = "pdk:fence:{".getBytes(US_ASCII);
  private static final byte[] TAG_TERMINATOR = "}:".getBytes(US_ASCII);
  private static final int[] CRC_TABLE = buildCrcTable();
  private static final byte[][] TAG_BY_SLOT = buildTagTable();

  private SlotTags() {}

  /** Returns {@code pdk:{TAG}:<value key>}. */
  static byte[] leaseKey(byte[] valueKey) {
    return keyInSameSlot(LEASE_KEY_PREFIX, valueKey);
  }

  /** Returns {@code pdk:fence:{TAG}:<value key>}. */
  public static byte[] fenceKey(byte[] valueKey) {
    return keyInSameSlot(FENCE_KEY_PREFIX, valueKey);
  }

  static byte[] keyInSameSlot(byte[] prefix, byte[] valueKey) {
    byte[] tag = TAG_BY_SLOT[slot(valueKey)];
    byte[] key = new byte[prefix.length + tag.length + TAG_TERMINATOR.length + valueKey.length];
    int at = append(key, 0, prefix);
    at = append(key, at, tag);
    at = append(key, at, TAG_TERMINATOR);
    append(key, at, valueKey);
    return key;
  }

  private static int append(byte[] to, int at, byte[] bytes) {
    System.arraycopy(bytes, 0, to, at, bytes.length);
    return at + bytes.length;
  }

  /** Returns the hash tag that maps to a slot. The array is shared, so do not modify it. */
  static byte[] hashTag(int slot) {
    return TAG_BY_SLOT[slot];
  }

  /** Returns the CRC16 of all the bytes, ignoring hash tags. */
  static int hash(byte[] bytes) {
    return crc16(bytes, 0, bytes.length);
  }

  static int slot(byte[] key) {
    int open = indexOf(key, '{', 0);
    if (open >= 0) {
      int close = indexOf(key, '}', open + 1);
      if (close > open + 1) {
        return crc16(key, open + 1, close) % SLOT_COUNT;
      }
    }
    return crc16(key, 0, key.length) % SLOT_COUNT;
  }

  private static int indexOf(byte[] bytes, char wanted, int from) {
    for (int i = from; i < bytes.length; i++) {
      if (bytes[i] == wanted) {
        return i;
      }
    }
    return -1;
  }

  private static int crc16(byte[] bytes, int from, int to) {
    int crc = 0;
    for (int i = from; i < to; i++) {
      crc = ((crc << 8) & 0xffff) ^ CRC_TABLE[(crc >>> 8) ^ (bytes[i] & 0xff)];
    }
    return crc;
  }

  private static int[] buildCrcTable() {
    int[] table = new int[256];
    for (int i = 0; i < table.length; i++) {
      int crc = i << 8;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : (crc << 1) ^ 0x1021;
      }
      table[i] = crc & 0xffff;
    }
    return table;
  }

  private static byte[][] buildTagTable() {
    byte[][] tags = new byte[SLOT_COUNT][];
    int missing = SLOT_COUNT;
    for (int length = 1; missing > 0; length++) {
      int[] digits = new int[length];
      byte[] candidate = new byte[length];
      boolean more = true;
      while (more && missing > 0) {
        for (int i = 0; i < length; i++) {
          candidate[i] = TAG_ALPHABET[digits[i]];
        }
        int slot = crc16(candidate, 0, length) % SLOT_COUNT;
        if (tags[slot] == null) {
          tags[slot] = candidate.clone();
          missing--;
        }
        more = advanceToNextTag(digits);
      }
    }
    return tags;
  }

  private static boolean advanceToNextTag(int[] digits) {
    for (int i = digits.length - 1; i >= 0; i--) {
      if (++digits[i] < TAG_ALPHABET.length) {
        return true;
      }
      digits[i] = 0;
    }
    return false;
  }
}
