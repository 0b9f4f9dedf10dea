/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks that calls finish in time, excluding periods in which their process was stalled. */
final class WaitCheck {
  private WaitCheck() {}

  static @Nullable Violation check(
      String worker, int key, long startNanos, long endNanos, List<Interval> stalls) {
    if (endNanos - startNanos <= Parameters.MAX_CALL_TIME.toNanos()) {
      return null;
    }
    long ran = endNanos - startNanos - stalledNanos(startNanos, endNanos, stalls);
    if (ran <= Parameters.MAX_CALL_TIME.toNanos()) {
      return null;
    }
    return new Violation(
        "waits",
        "a call of worker " + worker + " for key " + key + " took too long",
        startNanos,
        "at most "
            + Parameters.nanosToSeconds(Parameters.MAX_CALL_TIME.toNanos())
            + " s, excluding stalls",
        Parameters.nanosToSeconds(endNanos - startNanos)
            + " s, of which the process ran "
            + Parameters.nanosToSeconds(ran)
            + " s");
  }

  private static long stalledNanos(long startNanos, long endNanos, List<Interval> stalls) {
    long sum = 0;
    for (Interval stall : stalls) {
      if (stall.overlaps(startNanos, endNanos)) {
        sum += Math.min(endNanos, stall.to()) - Math.max(startNanos, stall.from());
      }
    }
    return sum;
  }
}
