/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import java.util.Arrays;

/** Computes Redis Cluster slots: the CRC16 (XMODEM) of a key's hash tag, or of the whole key. */
public final class ClusterSlots {
  private static final int SLOTS = 16384;
  private static final int CRC16_POLYNOMIAL = 0x1021;

  private ClusterSlots() {}

  public static boolean sameSlot(byte[] one, byte[] other) {
    int open = indexOf(one, '{', 0);
    int close = open < 0 ? -1 : indexOf(one, '}', open + 1);
    // Fast path: keys that are equal up to the end of the hash tag need no checksum.
    return (close > open + 1
            && close < other.length
            && Arrays.equals(one, 0, close + 1, other, 0, close + 1))
        || of(one) == of(other);
  }

  public static int of(byte[] key) {
    int open = indexOf(key, '{', 0);
    int close = open < 0 ? -1 : indexOf(key, '}', open + 1);
    return close > open + 1
        ? crc16(key, open + 1, close) % SLOTS
        : crc16(key, 0, key.length) % SLOTS;
  }

  private static int indexOf(byte[] key, char wanted, int from) {
    for (int i = from; i < key.length; i++) {
      if (key[i] == wanted) {
        return i;
      }
    }
    return -1;
  }

  private static int crc16(byte[] bytes, int from, int to) {
    int crc = 0;
    for (int i = from; i < to; i++) {
      crc ^= (bytes[i] & 0xff) << 8;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : (crc << 1) ^ CRC16_POLYNOMIAL;
      }
    }
    return crc & 0xffff;
  }
}
