/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import java.util.concurrent.atomic.AtomicLongArray;

/** A Bloom filter of keys with one hash function, in 512 KiB. Thread-safe. */
final class KeyFilter {
  private static final int INDEX_BITS = 22;

  private final AtomicLongArray words = new AtomicLongArray((1 << INDEX_BITS) / Long.SIZE);

  void add(KeyRange key) {
    int bit = bit(key);
    words.accumulateAndGet(bit / Long.SIZE, 1L << (bit % Long.SIZE), (word, mask) -> word | mask);
  }

  boolean mayContain(KeyRange key) {
    int bit = bit(key);
    return (words.get(bit / Long.SIZE) & (1L << (bit % Long.SIZE))) != 0;
  }

  /** Fibonacci hashing spreads the hash codes of similar keys. */
  private static int bit(KeyRange key) {
    return (key.text().hashCode() * 0x9E3779B9) >>> (Integer.SIZE - INDEX_BITS);
  }
}
