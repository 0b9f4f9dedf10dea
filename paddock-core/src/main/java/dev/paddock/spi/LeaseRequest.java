/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import static java.util.Objects.requireNonNull;

/**
 * One attempt to acquire a lease.
 *
 * @param owner 32 hexadecimal digits, unique to this request; the store uses it to recognize a
 *     resent request
 * @param leaseMillis how long the lease should last, within the store's limits
 * @param validForMillis the deadline of the request, in milliseconds from now; the store grants
 *     nothing after it
 * @param waiting who should be notified when the lease is released
 * @param holder a label to store with the lease and report in inspections; may be empty
 * @param predecessor the owner whose lease this request may replace, or empty; see {@link
 *     LeaseStore#handsOver}
 */
public record LeaseRequest(
    String name,
    String owner,
    long leaseMillis,
    long validForMillis,
    Waiting waiting,
    String holder,
    String predecessor) {

  /** Who should be notified when the lease is released. */
  public enum Waiting {
    /** Nobody, because the requester gives up if it is refused. */
    NOBODY,
    /** The requester, if it is refused. */
    REQUESTER,
    /** Other waiters in the same process, and also the requester if it is refused. */
    OTHERS
  }

  /** Rejects null values and durations below 1 ms. */
  public LeaseRequest {
    requireNonNull(name, "name");
    requireNonNull(owner, "owner");
    requireNonNull(waiting, "waiting");
    requireNonNull(holder, "holder");
    requireNonNull(predecessor, "predecessor");
    if (leaseMillis < 1 || validForMillis < 1) {
      throw new IllegalArgumentException(
          "leaseMillis and validForMillis must be at least 1, are "
              + leaseMillis
              + " and "
              + validForMillis);
    }
  }

  /** Creates a request without a holder label or a predecessor. */
  public LeaseRequest(
      String name, String owner, long leaseMillis, long validForMillis, Waiting waiting) {
    this(name, owner, leaseMillis, validForMillis, waiting, "", "");
  }
}
