/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * The result of running work under a lease, as with {@link LeaseLock#runIfAcquired}.
 *
 * @param ran whether the work ran; false if it was skipped because the lease was taken
 * @param value the result of the work; null if it was skipped or has no result
 * @param outcome how the lease ended; null if the work was skipped. After any outcome other than
 *     {@link LeaseOutcome#RELEASED}, another holder may have run at the same time.
 */
public record LeaseRun<T>(boolean ran, @Nullable T value, @Nullable LeaseOutcome outcome) {
  private static final LeaseRun<?> SKIPPED = new LeaseRun<>(false, null, null);

  /** Returns the result for work that was skipped because the lease was taken. */
  @SuppressWarnings("unchecked") // The shared instance holds no value of type T.
  public static <T> LeaseRun<T> skipped() {
    return (LeaseRun<T>) SKIPPED;
  }
}
