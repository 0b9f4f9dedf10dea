/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An adopted value that is older than its TTL. It has no header, so its age follows from its
 * expiry: Redis keeps it for {@code keptFor} after its TTL, and it is stale once no more than that
 * is left.
 *
 * <p>A stale value is a miss. Its caller gets it only instead of a wait, or of a failed load.
 *
 * @param bytes null if the caller must not get the value, as in a transaction
 * @param expiryNanos when Redis drops the value, on the engine's clock
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record StaleValue(byte @Nullable [] bytes, Duration keptFor, long expiryNanos) {
  /** Judges a reply of {@code PTTL}. A value without an expiry is fresh. */
  public static boolean isStale(long millisLeft, Duration keptFor) {
    return millisLeft >= 0 && millisLeft <= keptFor.toMillis();
  }
}
