/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.Sha256;
import java.util.List;

/**
 * The keys of Redlock on each of its servers: {@code pdk:{redlock}:l:<name>} for a lease, {@code
 * pdk:{redlock}:c} for the 1024 token counters, {@code pdk:{redlock}:e} for the epoch record, which
 * says whether the server may vote. They differ from the keys of single-primary locks, so one
 * server can hold both kinds.
 */
final class RedlockKeys {
  static final int COUNTER_BUCKETS = 1024;

  private static final String LEASE_KEY_PREFIX = "pdk:{redlock}:l:";
  private static final byte[] TOKEN_COUNTERS_KEY = "pdk:{redlock}:c".getBytes(US_ASCII);
  private static final byte[] EPOCH_KEY = "pdk:{redlock}:e".getBytes(US_ASCII);

  private RedlockKeys() {}

  static byte[][] forLock(String name) {
    return new byte[][] {
      (LEASE_KEY_PREFIX + name).getBytes(UTF_8), TOKEN_COUNTERS_KEY.clone(), EPOCH_KEY.clone()
    };
  }

  static byte[][] forServerState() {
    return new byte[][] {EPOCH_KEY.clone(), TOKEN_COUNTERS_KEY.clone(), EPOCH_KEY.clone()};
  }

  /** Returns the field of the counter hash that a lock name maps to. */
  static byte[] counterBucket(String name) {
    return counterBucket(SlotTags.hash(name.getBytes(UTF_8)) % COUNTER_BUCKETS);
  }

  static byte[] counterBucket(int number) {
    return Integer.toString(number).getBytes(US_ASCII);
  }

  /** Hashes the settings on which all clients must agree. The order of addresses is irrelevant. */
  static byte[] configFingerprint(List<String> addresses, long leaseMillisMax) {
    String text = String.join("\n", addresses.stream().sorted().toList()) + "\n" + leaseMillisMax;
    return Sha256.hex(text.getBytes(UTF_8)).substring(0, 32).getBytes(US_ASCII);
  }
}
