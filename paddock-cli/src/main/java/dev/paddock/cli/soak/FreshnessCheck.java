/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks that a read that starts after an acknowledged invalidation never returns an older version.
 * The read is exempt if the servers may have lost the invalidation in the meantime.
 */
final class FreshnessCheck {
  /**
   * An acknowledged invalidation.
   *
   * @param version the source's version when the invalidation began
   */
  record Invalidation(long version, long begun, long ended) {}

  /** A read that returned a value. */
  record Read(String worker, int key, long begun, long ended, long version) {}

  private FreshnessCheck() {}

  /** Checks one read against the invalidations of its key, which may be in any order. */
  static List<Violation> judge(Read read, List<Invalidation> invalidations, List<Span> forgetful) {
    List<Violation> violations = new ArrayList<>();
    Invalidation latest = null;
    for (Invalidation each : invalidations) {
      if (each.ended < read.begun && (latest == null || each.version > latest.version)) {
        latest = each;
      }
    }
    if (latest != null
        && read.version < latest.version
        && !Span.anyTouches(forgetful, latest.begun, read.ended)) {
      violations.add(
          new Violation(
              "freshness",
              "worker " + read.worker + " read an old value of key " + read.key,
              read.begun,
              "version "
                  + latest.version
                  + " or later, whose invalidation had returned "
                  + Terms.seconds(read.begun - latest.ended)
                  + " s before the read began",
              "version " + read.version));
    }
    return violations;
  }
}
