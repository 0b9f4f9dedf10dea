/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Builds a lock's keys: {@code pdk:lease:{TAG}:<name>} for the lease, and {@code pdk:lease:{TAG}}
 * for its token counter. Counters never expire, so to limit their number, lock names are hashed
 * into 1024 buckets with one counter each. The bucket's hash tag puts both keys in one slot.
 */
final class LeaseKeys {
  static final int TOKEN_COUNTER_BUCKETS = 1024;

  private LeaseKeys() {}

  static byte[][] leaseAndCounterKeys(String name) {
    byte[] bytes = name.getBytes(UTF_8);
    // Space the buckets evenly over the slots, so that they spread over a cluster's nodes.
    int slot =
        SlotTags.hash(bytes)
            % TOKEN_COUNTER_BUCKETS
            * (SlotTags.SLOT_COUNT / TOKEN_COUNTER_BUCKETS);
    String counter = "pdk:lease:{" + new String(SlotTags.hashTag(slot), US_ASCII) + "}";
    return new byte[][] {(counter + ":" + name).getBytes(UTF_8), counter.getBytes(US_ASCII)};
  }

  /** Returns only the lease key: single-key scripts keep working during slot migration. */
  static byte[][] leaseKeyOnly(String name) {
    return new byte[][] {leaseAndCounterKeys(name)[0]};
  }
}
