/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.StoreKey;
import org.jspecify.annotations.Nullable;

/**
 * A request for a key's value if it is fresh, and otherwise for the lease to load it.
 *
 * @param owner 128 random bits as 32 lowercase hexadecimal digits, unique to this acquisition; the
 *     store uses it to recognize a resent request
 * @param leaseMillis how long the lease lasts if it is granted; at least 1
 * @param graceMillis how long the store keeps the lease record; more than {@code leaseMillis}
 * @param newEpoch 64 random bits, of which the lower 32 are not all 0. If this grant is the first
 *     since the last invalidation or stored fill, the store derives the epoch from these bits. If
 *     the same request arrives again after that epoch has ended, the store must derive a different
 *     epoch. Reusing the epoch would let the store accept a fill that an invalidation has ruled
 *     out.
 * @param mode which values are fresh enough to be returned
 * @param degraded whether the caller has waited long enough to ask for the one extra load that each
 *     lease allows besides its holder's
 * @param seen the entry to replace, for {@link Mode#REPLACE_STALE} and {@link Mode#REPLACE_BROKEN}.
 *     If the store holds a different entry, it treats that one as in {@link Mode#NORMAL}.
 * @param validForMillis the deadline of the request, in milliseconds from now and at least 1. After
 *     it, the store changes nothing and replies {@link AcquireReply.Status#TOO_LATE}.
 * @param note a number of up to 16 digits, or 0 for none. The store keeps it with a granted lease,
 *     and returns it to other requests that also have a note.
 * @param takeOverEpoch the epoch of a live lease that this request replaces as if it had expired,
 *     or 0 for none. A takeover needs a note. If a store ignores takeovers, Paddock cannot hedge
 *     slow loads.
 * @param takeOverSeq the {@link AcquireReply#seq} of the lease to replace
 * @param unshared whether the caller loads without a live lease, so that it waits for no other load
 *     and nobody waits for its own. The reply's status is {@link AcquireReply.Status#DEGRADED}.
 */
public record AcquireRequest(
    StoreKey key,
    String owner,
    long leaseMillis,
    long graceMillis,
    long newEpoch,
    Mode mode,
    boolean degraded,
    @Nullable StoredEntry seen,
    long validForMillis,
    long note,
    long takeOverEpoch,
    long takeOverSeq,
    boolean unshared) {

  /** Creates a shared request whose {@link #note} is 0, and which takes over no lease. */
  public AcquireRequest(
      StoreKey key,
      String owner,
      long leaseMillis,
      long graceMillis,
      long newEpoch,
      Mode mode,
      boolean degraded,
      @Nullable StoredEntry seen,
      long validForMillis) {
    this(
        key,
        owner,
        leaseMillis,
        graceMillis,
        newEpoch,
        mode,
        degraded,
        seen,
        validForMillis,
        0,
        0,
        0,
        false);
  }

  /** Decides whether the store returns its value or grants a lease to replace it. */
  public enum Mode {
    /** A fresh value is returned. */
    NORMAL,
    /** Like {@link #NORMAL}, but the entry in {@code seen} counts as stale even if it is fresh. */
    REPLACE_STALE,
    /**
     * Like {@link #NORMAL}, but the entry in {@code seen} counts as missing, because its payload is
     * unusable.
     */
    REPLACE_BROKEN,
    /** Whatever is stored counts as stale. */
    FORCED
  }

  /**
   * Checks the arguments.
   *
   * @throws IllegalArgumentException if a number is out of range, the owner is malformed, or the
   *     mode replaces an entry and {@code seen} is null
   */
  public AcquireRequest {
    requireNonNull(key, "key");
    requireNonNull(mode, "mode");
    if (owner.length() != 32 || !owner.chars().allMatch(AcquireRequest::isHex)) {
      throw new IllegalArgumentException("owner must have 32 hexadecimal digits, is " + owner);
    }
    if (leaseMillis < 1 || graceMillis <= leaseMillis) {
      throw new IllegalArgumentException(
          "lease must be at least 1 ms and shorter than grace, is "
              + leaseMillis
              + " with a grace of "
              + graceMillis);
    }
    if ((int) newEpoch == 0) {
      throw new IllegalArgumentException(
          "the lower half of newEpoch must not be 0, is " + Long.toHexString(newEpoch));
    }
    if (validForMillis < 1) {
      throw new IllegalArgumentException("validForMillis must be at least 1, is " + validForMillis);
    }
    if (note < (takeOverEpoch == 0 ? 0 : 1) || note >= 10_000_000_000_000_000L) {
      throw new IllegalArgumentException(
          "note must have at most 16 digits, and be positive for a takeover, is " + note);
    }
    if (seen == null && (mode == Mode.REPLACE_STALE || mode == Mode.REPLACE_BROKEN)) {
      throw new IllegalArgumentException(mode + " needs the entry that was seen");
    }
  }

  private static boolean isHex(int character) {
    return (character >= '0' && character <= '9') || (character >= 'a' && character <= 'f');
  }
}
