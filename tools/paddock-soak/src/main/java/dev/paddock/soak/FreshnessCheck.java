/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks that a read that starts after an acknowledged invalidation never returns an older version.
 * The read is exempt if the servers may have lost the invalidation in the meantime.
 */
final class FreshnessCheck {
  /** An acknowledged invalidation, with the source's version at the time it began. */
  record Invalidation(long version, long startNanos, long endNanos) {}

  record Read(String worker, int key, long startNanos, long endNanos, long version) {}

  private FreshnessCheck() {}

  /** Checks one read against the invalidations of its key, which may be in any order. */
  static List<Violation> check(
      Read read, List<Invalidation> invalidations, List<Interval> dataLossPeriods) {
    List<Violation> violations = new ArrayList<>();
    Invalidation latest = null;
    for (Invalidation each : invalidations) {
      if (each.endNanos < read.startNanos && (latest == null || each.version > latest.version)) {
        latest = each;
      }
    }
    if (latest != null
        && read.version < latest.version
        && !Interval.anyOverlaps(dataLossPeriods, latest.startNanos, read.endNanos)) {
      violations.add(
          new Violation(
              "freshness",
              "worker " + read.worker + " read an old value of key " + read.key,
              read.startNanos,
              "version "
                  + latest.version
                  + " or later, whose invalidation had returned "
                  + Parameters.nanosToSeconds(read.startNanos - latest.endNanos)
                  + " s before the read began",
              "version " + read.version));
    }
    return violations;
  }
}
