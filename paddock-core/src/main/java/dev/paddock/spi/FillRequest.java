/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import static java.util.Objects.requireNonNull;

/**
 * A request to store a loaded value and release its lease. The store rejects the value if a put, an
 * invalidation or a newer load has made it obsolete.
 *
 * @param owner the owner of the lease under which the value was loaded
 * @param entry the value, with the epoch and seq of that lease
 * @param ttlMillis how long the store keeps the value (its hard TTL); at least 1
 * @param receipt which receipt to keep beside the value; only a store of adopted values uses it
 * @param receiptMillis how long the store keeps the receipt; at least 1, unless there is none
 */
public record FillRequest(
    StoreKey key,
    String owner,
    StoredEntry entry,
    long ttlMillis,
    Receipt receipt,
    long receiptMillis) {
  /**
   * Whether a fill replaces its lease record with a receipt, which reveals deletes by other
   * clients. A receipt expires before its value, and an invalidation removes both. If the value is
   * gone but its receipt is still there, another client must have deleted the value.
   */
  public enum Receipt {
    /** No receipt is written. */
    NONE,
    /**
     * A receipt is written if another process waits for the load, or if the key had a receipt
     * before.
     */
    IF_AWAITED,
    /** A receipt is always written. */
    ALWAYS,
    /** The receipt asks for a confirming load, so callers that had a miss load the key again. */
    UNCONFIRMED
  }

  /** Creates a request with {@link Receipt#NONE}. */
  public FillRequest(StoreKey key, String owner, StoredEntry entry, long ttlMillis) {
    this(key, owner, entry, ttlMillis, Receipt.NONE, 0);
  }

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException if a duration is less than 1 ms or the entry has no epoch
   */
  public FillRequest {
    requireNonNull(key, "key");
    requireNonNull(owner, "owner");
    if (ttlMillis < 1) {
      throw new IllegalArgumentException("ttlMillis must be at least 1, is " + ttlMillis);
    }
    if (requireNonNull(receipt, "receipt") != Receipt.NONE && receiptMillis < 1) {
      throw new IllegalArgumentException("receiptMillis must be at least 1, is " + receiptMillis);
    }
    if (entry.epoch() == StoredEntry.NO_EPOCH) {
      throw new IllegalArgumentException("a fill needs the epoch of its lease");
    }
  }
}
