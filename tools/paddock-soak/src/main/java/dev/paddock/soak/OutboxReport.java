/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

record OutboxReport(long seed, String database, long updates, List<Round> rounds, boolean passed) {
  static final long RECOVERY_LIMIT_MILLIS = 5_000;
  static final int MIN_UPDATES = 10_000;

  /**
   * The result of one fault. Stale keys are counted five seconds after Redis has recovered.
   *
   * @param cleanAfterMillis the time from recovery until the outbox cache was first seen without
   *     stale keys, or null if that took more than five seconds
   */
  record Round(
      String fault,
      long updates,
      int staleWithOutbox,
      int staleInControl,
      @Nullable Long cleanAfterMillis) {
    boolean passed() {
      return staleWithOutbox == 0 && cleanAfterMillis != null && staleInControl > 0;
    }
  }

  static OutboxReport of(long seed, String database, List<Round> rounds) {
    long updates = rounds.stream().mapToLong(Round::updates).sum();
    return new OutboxReport(
        seed,
        database,
        updates,
        rounds,
        updates >= MIN_UPDATES && rounds.stream().allMatch(Round::passed));
  }

  String table() {
    StringBuilder text =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                "%,d committed updates on %s, seed %d.%nStale keys 5 s after recovery:%n%n",
                updates,
                database,
                seed));
    text.append(line("fault", "updates", "outbox", "control", "outbox clean after"));
    for (Round round : rounds) {
      text.append(
          line(
              round.fault,
              round.updates,
              round.staleWithOutbox,
              round.staleInControl,
              round.cleanAfterMillis == null ? "over 5 s" : round.cleanAfterMillis + " ms"));
    }
    return text
        + (passed
            ? "\nPassed.\n"
            : "\nFailed: every round must end with stale keys in the control only.\n");
  }

  private static String line(Object... cells) {
    return String.format(Locale.ROOT, "%-34s %8s %7s %8s %19s%n", cells);
  }
}
