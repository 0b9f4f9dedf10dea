/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseOptions;
import dev.paddock.internal.Checks;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;

/** Fits the durations of {@link LeaseOptions} to the limits of a store. */
public final class LeaseDurations {
  private static final Duration MAX_DURATION = Duration.ofDays(365);

  private LeaseDurations() {}

  public static Duration checkDuration(Duration value, String option, long minMillis) {
    requireNonNull(value, option);
    if (value.compareTo(Duration.ofMillis(minMillis)) < 0 || value.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(
          option + " must be between " + minMillis + " ms and 365 days, is " + value);
    }
    return value;
  }

  /** Returns a new lease's duration, which covers the minimum hold in case the holder crashes. */
  static long wantedLeaseMillis(LeaseOptions options) {
    return Math.max(
        Checks.millisRoundedUp(options.leaseTime()), Checks.millisRoundedUp(options.holdAtLeast()));
  }

  /** Returns whether {@link LeaseOptions#renewUntilReleased} is set. */
  static boolean isRenewedWithoutLimit(LeaseOptions options) {
    Duration longest = options.holdTimeMax();
    return longest != null && longest.compareTo(MAX_DURATION) > 0;
  }

  static long clampToStore(long wantedMillis, LeaseStore store) {
    return Math.max(
        store.leaseTimeMin().toMillis(), Math.min(wantedMillis, store.leaseTimeMax().toMillis()));
  }
}
