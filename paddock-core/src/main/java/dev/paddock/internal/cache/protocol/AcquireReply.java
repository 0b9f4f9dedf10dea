/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/**
 * The reply to an {@link AcquireRequest}.
 *
 * @param epoch the epoch of the lease for a grant, {@code STALE}, {@code WAIT} and {@code
 *     COOLDOWN}; otherwise 0. A change of epoch shows a waiter that the load it waited for was
 *     invalidated, or that it missed the result.
 * @param seq the number of the grant within the epoch: the requester's for a grant, or the holder's
 *     for {@code STALE} and {@code WAIT}; otherwise 0
 * @param leftMillis the remaining duration of the state for {@code FRESH}, {@code STALE}, {@code
 *     WAIT}, {@code COOLDOWN}, {@code HOLDOFF} and {@code MINE}; otherwise unspecified
 * @param entry the stored value, if there is one and the status includes it
 * @param unreadable whether a stored value could not be parsed; {@code entry} is then null
 * @param note the holder's {@link AcquireRequest#note} for {@code STALE} and {@code WAIT}, if the
 *     request had one too; otherwise 0
 * @param noteAgeMillis the time since that note was written
 * @param tally what {@link FillStore#releaseAndTally} has added up in this epoch, modulo
 *     10<sup>15</sup>
 * @param reason why the key needs a load, for a grant and for {@code WAIT}
 */
public record AcquireReply(
    Status status,
    long epoch,
    long seq,
    long leftMillis,
    @Nullable StoredEntry entry,
    boolean unreadable,
    long note,
    long noteAgeMillis,
    long tally,
    Reason reason) {
  /** Creates a reply whose {@link #note}, note age and {@link #tally} are 0. */
  public AcquireReply(
      Status status,
      long epoch,
      long seq,
      long leftMillis,
      @Nullable StoredEntry entry,
      boolean unreadable) {
    this(status, epoch, seq, leftMillis, entry, unreadable, 0, 0, 0, Reason.USUAL);
  }

  /** The outcome of an acquire request. */
  public enum Status {
    /** A fresh value is included. No lease was granted. */
    HIT,
    /** The lease was granted, and there is no usable value. */
    GRANTED,
    /** The lease was granted, and a stale value is included. */
    STALE_GRANTED,
    /**
     * The request was resent, and its owner already holds the lease. A stale value may be included.
     */
    MINE,
    /**
     * Another owner holds the lease, but the requester may load too. Each lease allows one such
     * extra load.
     */
    DEGRADED,
    /** Another owner is refreshing the value, which is still fresh and is included. */
    FRESH,
    /** Another owner is loading, and a stale value is included. */
    STALE,
    /** Another owner is loading, and there is no usable value. */
    WAIT,
    /** The key is in failure backoff, so no load may start. A stale value may be included. */
    COOLDOWN,
    /**
     * The key was recently invalidated, so the requester may load it but not store the result. A
     * stale value may be included.
     */
    HOLDOFF,
    /**
     * The store cannot record a lease because it is out of memory. A stale value may be included.
     */
    NO_LEASE,
    /** The request arrived after its deadline and had no effect. */
    TOO_LATE
  }

  /**
   * Why a key needs a load. A store that keeps no {@linkplain FillRequest.Receipt receipts} always
   * says {@link #USUAL}.
   */
  public enum Reason {
    /** The value has expired, was invalidated or is being replaced, or there never was one. */
    USUAL,
    /** Another client has deleted the value, and may do so again during the load. */
    UNSEEN_DELETE,
    /** Like {@link #UNSEEN_DELETE}, but the key has reached its limit of confirming loads. */
    REPEATED_DELETES,
    /**
     * The stored value may predate another client's delete, so a confirming load replaces it. The
     * load stores nothing if the value is deleted in the meantime.
     */
    CONFIRMATION,
    /** The key has just been evicted, and the source may not show the change yet. */
    RECENT_EVICTION,
    /** The load replaces one that followed a {@link #RECENT_EVICTION}. */
    SECOND_LOAD
  }

  /** Rejects a null status or reason. */
  public AcquireReply {
    requireNonNull(status, "status");
    requireNonNull(reason, "reason");
  }

  /** Returns true for {@code GRANTED}, {@code STALE_GRANTED} and {@code MINE}. */
  public boolean granted() {
    return status == Status.GRANTED || status == Status.STALE_GRANTED || status == Status.MINE;
  }

  /** Returns true for {@code WAIT} and {@code STALE}. */
  public boolean isHeldByAnother() {
    return status == Status.WAIT || status == Status.STALE;
  }
}
