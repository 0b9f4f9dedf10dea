/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks that the canary, a long-lived value that is never invalidated, is not reported missing. A
 * lookup during a fault must throw instead, unless the servers may have lost data. The report calls
 * this check "anchor".
 */
final class AnchorCheck {
  private AnchorCheck() {}

  /**
   * Returns a violation for each miss that follows an acknowledged put with no data loss in
   * between.
   */
  static List<Violation> judge(List<Span> puts, List<Span> misses, List<Span> forgetful) {
    List<Violation> violations = new ArrayList<>();
    for (Span miss : misses) {
      for (Span put : puts) {
        if (put.to() < miss.from() && !Span.anyTouches(forgetful, put.from(), miss.to())) {
          violations.add(
              new Violation(
                  "anchor",
                  "a stored value was reported missing",
                  miss.from(),
                  "the value stored "
                      + Terms.seconds(miss.from() - put.to())
                      + " s before, or an exception",
                  "missing"));
          break;
        }
      }
    }
    return violations;
  }
}
