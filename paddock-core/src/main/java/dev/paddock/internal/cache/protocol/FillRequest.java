/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.StoreKey;

/**
 * A request to store a loaded value and release its lease. The store rejects the value if a put, an
 * invalidation or a newer load has made it obsolete.
 *
 * @param owner the owner of the lease under which the value was loaded
 * @param entry the value, with the epoch and seq of that lease
 * @param ttlMillis how long the store keeps the value (its hard TTL); at least 1
 * @param receipt which receipt to keep beside an adopted value
 * @param receiptMillis how long the store keeps the receipt; at least 1, unless there is none
 * @param ifOutdated what to do if a request has arrived during the first load after a write
 * @param recentClear what the client knows of a recent clear, which leaves no mark on the key
 * @param hasLateCallers whether a request has arrived in the client's process during the load
 */
public record FillRequest(
    StoreKey key,
    String owner,
    StoredEntry entry,
    long ttlMillis,
    Receipt receipt,
    long receiptMillis,
    IfOutdated ifOutdated,
    RecentClear recentClear,
    boolean hasLateCallers) {
  /** What the store does with a value that a second load should replace. */
  public enum IfOutdated {
    /** It is stored as usual. */
    STORE,
    /** It is stored and shared, but expires within seconds. */
    EXPIRE_SOON,
    /** It is refused, so the waiters share another load. */
    DISCARD
  }

  /** Whether the cache was cleared during the load or just before it. */
  public enum RecentClear {
    NO,
    YES,
    /** The client has not looked, which matters only if another process waits for the load. */
    UNKNOWN
  }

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
    /**
     * Callers that have had a miss must not get the value. The receipt of an adopted value asks
     * them for a confirming load. Any other value is not stored while such callers wait, and is
     * fresh for only two seconds if another load holds or has held the lease.
     */
    UNCONFIRMED
  }

  /** Creates a request with {@link Receipt#NONE} and {@link IfOutdated#STORE}. */
  public FillRequest(StoreKey key, String owner, StoredEntry entry, long ttlMillis) {
    this(key, owner, entry, ttlMillis, Receipt.NONE, 0, IfOutdated.STORE, RecentClear.NO, false);
  }

  /** Returns a copy with another {@link #entry}. */
  public FillRequest withEntry(StoredEntry entry) {
    return new FillRequest(
        key,
        owner,
        entry,
        ttlMillis,
        receipt,
        receiptMillis,
        ifOutdated,
        recentClear,
        hasLateCallers);
  }

  /** Returns a copy with another {@link #receipt} and {@link #receiptMillis}. */
  public FillRequest withReceipt(Receipt receipt, long receiptMillis) {
    return new FillRequest(
        key,
        owner,
        entry,
        ttlMillis,
        receipt,
        receiptMillis,
        ifOutdated,
        recentClear,
        hasLateCallers);
  }

  /** Returns a copy with another {@link #ifOutdated}, and with what the client has seen. */
  public FillRequest withIfOutdated(
      IfOutdated ifOutdated, RecentClear recentClear, boolean hasLateCallers) {
    return new FillRequest(
        key,
        owner,
        entry,
        ttlMillis,
        receipt,
        receiptMillis,
        ifOutdated,
        recentClear,
        hasLateCallers);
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
