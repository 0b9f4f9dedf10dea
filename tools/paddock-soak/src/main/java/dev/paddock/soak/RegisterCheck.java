/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks a register (a database counter) for lost updates. Each update increments the value that it
 * read, so if two write the same number, one was lost.
 */
final class RegisterCheck {
  /** Stands for a final value that could not be read. */
  static final long UNKNOWN = -1;

  /** An update that the database acknowledged, with the writer's fencing token. */
  record Update(long token, long value, long atNanos) {}

  private RegisterCheck() {}

  /** Counts the lost updates, given the register's final value or {@link #UNKNOWN}. */
  static long countLost(List<Update> updates, long last) {
    Set<Long> reached = new HashSet<>();
    updates.forEach(update -> reached.add(update.value));
    long kept = last == UNKNOWN ? reached.size() : Math.min(reached.size(), last);
    return updates.size() - kept;
  }

  /** Checks that a fenced register lost no updates and accepted tokens only in ascending order. */
  static List<Violation> check(int register, List<Update> updates, long last) {
    List<Violation> violations = new ArrayList<>();
    long lost = countLost(updates, last);
    if (lost > 0) {
      violations.add(
          new Violation(
              "register",
              "fenced register " + register + " lost updates",
              updates.get(updates.size() - 1).atNanos,
              updates.size() + " acknowledged updates kept",
              lost + " of them lost"));
    }
    List<Update> byValue = new ArrayList<>(updates);
    byValue.sort(Comparator.comparingLong(Update::value));
    for (int i = 1; i < byValue.size(); i++) {
      Update before = byValue.get(i - 1);
      Update after = byValue.get(i);
      if (after.token < before.token) {
        violations.add(
            new Violation(
                "register",
                "fenced register " + register + " accepted a smaller token after a larger one",
                after.atNanos,
                "a token of " + before.token + " or more at " + after.value,
                "token " + after.token));
      }
    }
    return violations;
  }
}
