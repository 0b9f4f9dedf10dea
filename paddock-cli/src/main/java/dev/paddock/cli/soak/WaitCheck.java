/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks that calls finish in time, excluding periods in which their process was stalled. */
final class WaitCheck {
  private WaitCheck() {}

  /** Returns a violation if the call took too long, or else null. */
  static @Nullable Violation judge(
      String worker, int key, long begun, long ended, List<Span> stalls) {
    if (ended - begun <= Terms.CALL_MAX.toNanos()) {
      return null;
    }
    long ran = ended - begun - stalled(begun, ended, stalls);
    if (ran <= Terms.CALL_MAX.toNanos()) {
      return null;
    }
    return new Violation(
        "waits",
        "a call of worker " + worker + " for key " + key + " took too long",
        begun,
        "at most " + Terms.seconds(Terms.CALL_MAX.toNanos()) + " s, excluding stalls",
        Terms.seconds(ended - begun) + " s, of which the process ran " + Terms.seconds(ran) + " s");
  }

  private static long stalled(long begun, long ended, List<Span> stalls) {
    long sum = 0;
    for (Span stall : stalls) {
      if (stall.touches(begun, ended)) {
        sum += Math.min(ended, stall.to()) - Math.max(begun, stall.from());
      }
    }
    return sum;
  }
}
