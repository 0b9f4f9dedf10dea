/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Early refresh for values that the application reads itself. After a hit, a caller asks whether
 * the key is due, and if so asks to refresh it. With a {@link Grant} it loads as after a miss. With
 * any other answer, or if its load fails or is not stored, it returns the hit.
 */
public interface EarlyRefresher {
  /**
   * Counts a hit, and returns true for about one caller in this process when it is time to ask the
   * store for a refresh. It sends nothing, and is cheap enough for each hit.
   *
   * @param method as in {@link Claimant#method}
   * @param inTransaction whether the caller is in a transaction, and therefore must not refresh
   */
  boolean isDue(byte[] key, @Nullable Object method, boolean inTransaction);

  /**
   * Asks for the lease, which is granted only if the value is about to expire. The claim never
   * waits for another load or for a permit.
   *
   * @param hit the bytes that the caller has read
   * @param timeToLive the TTL with which that value would be stored now; null, zero or negative for
   *     no expiry
   */
  Claim claim(
      byte[] key, byte[] hit, @Nullable Duration timeToLive, boolean blocking, Claimant claimant);
}
