/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import static java.util.Objects.requireNonNull;

/**
 * The result of {@link LeaseStore#acquire}.
 *
 * @param status whether the lease was granted
 * @param token the fencing token for {@code GRANTED}, otherwise 0
 * @param millis for {@code GRANTED}, how long the lease is valid, counted from <em>before</em> the
 *     request was sent and reduced to allow for clock drift; for {@code HELD}, how long the
 *     holder's lease lasts unless it is extended, or 0 if that is unknown; otherwise 0
 * @param handedOver whether the grant also released the lease of the request's predecessor
 * @param contested for {@code HELD}, whether concurrent requests kept each other from getting the
 *     lease, so that it may be free. Paddock then asks again immediately under a new owner, so a
 *     store should delay each such reply differently to prevent another collision. Code that calls
 *     a store directly can ignore this flag.
 */
public record LeaseReply(
    Status status, long token, long millis, boolean handedOver, boolean contested) {

  /** Whether the lease was granted. */
  public enum Status {
    /** The requester holds the lease. */
    GRANTED,
    /** Someone else holds the lease, or concurrent requests kept each other from getting it. */
    HELD,
    /** The request arrived after its deadline and had no effect. */
    TOO_LATE
  }

  /** Rejects a null status. */
  public LeaseReply {
    requireNonNull(status, "status");
  }

  /** Creates a reply that is not contested and involved no handover. */
  public LeaseReply(Status status, long token, long millis) {
    this(status, token, millis, false, false);
  }
}
