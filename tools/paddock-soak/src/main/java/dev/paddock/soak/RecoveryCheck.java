/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Checks that leases are granted and values are stored again after the last fault. */
final class RecoveryCheck {
  private RecoveryCheck() {}

  static List<Violation> check(
      Interval recoveryPeriod, Set<String> expected, Set<String> happened) {
    List<Violation> violations = new ArrayList<>();
    for (String what : expected) {
      if (!happened.contains(what)) {
        violations.add(
            new Violation(
                "recovery",
                "no " + what + " after the last fault ended",
                recoveryPeriod.from(),
                "one within "
                    + Parameters.nanosToSeconds(recoveryPeriod.to() - recoveryPeriod.from())
                    + " s",
                "none"));
      }
    }
    return violations;
  }
}
