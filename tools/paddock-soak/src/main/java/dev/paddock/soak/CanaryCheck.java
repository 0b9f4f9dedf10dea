/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks that the canary, a long-lived value that is never invalidated, is not reported missing. If
 * Redis fails, a lookup must throw rather than report a miss. A miss is allowed only after possible
 * data loss or a failed put. The report calls this check "anchor".
 */
final class CanaryCheck {
  private CanaryCheck() {}

  /**
   * Returns a violation for each miss that follows an acknowledged put with no data loss in
   * between.
   */
  static List<Violation> check(
      List<Interval> puts, List<Interval> misses, List<Interval> dataLossPeriods) {
    List<Violation> violations = new ArrayList<>();
    for (Interval miss : misses) {
      for (Interval put : puts) {
        if (put.to() < miss.from()
            && !Interval.anyOverlaps(dataLossPeriods, put.from(), miss.to())) {
          violations.add(
              new Violation(
                  "anchor",
                  "a stored value was reported missing",
                  miss.from(),
                  "the value stored "
                      + Parameters.nanosToSeconds(miss.from() - put.to())
                      + " s before, or an exception",
                  "missing"));
          break;
        }
      }
    }
    return violations;
  }
}
