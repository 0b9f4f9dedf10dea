/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a key is not loaded needlessly. Each leased load after the first needs a reason that
 * arose since the previous load: an expiry, an invalidation, a lost lease, or a load that stored
 * nothing. Each reason justifies only one load.
 */
final class LoadCheck {
  /**
   * How long before the end of its TTL a value may be reloaded. A worker's estimate of the server's
   * clock can be off by one round trip, which takes at most the command timeout.
   */
  static final long EXPIRY_TOLERANCE_NANOS = Parameters.COMMAND_TIMEOUT.toNanos();

  /**
   * A worker that loads without a lease must report a cause, such as a Redis failure, within this
   * time before or after the load starts.
   */
  private static final long CAUSE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long NEVER = Long.MAX_VALUE;

  static final class Load {
    final String worker;
    final int key;
    final long startNanos;
    final boolean leased;

    /** When the load ended, or {@link #NEVER} if it is still running or its worker was killed. */
    long endNanos = NEVER;

    boolean failed;

    /** The outcome of storing the value, or null if none was reported. */
    @Nullable String fillOutcome;

    long fillEndNanos = NEVER;

    /** When the lease was reported lost, or {@link #NEVER}. */
    long leaseLostNanos = NEVER;

    Load(String worker, int key, long startNanos, boolean leased) {
      this.worker = worker;
      this.key = key;
      this.startNanos = startNanos;
      this.leased = leased;
    }

    boolean isStored() {
      return fillOutcome != null && fillOutcome.startsWith("STORED");
    }
  }

  /** An event that justifies one more load, and the interval in which it may have occurred. */
  record Reason(String description, long from, long to) {}

  /**
   * The result of checking one key.
   *
   * @param checked the number of leased loads that were checked
   * @param unleased the number of loads without an exclusive lease
   * @param skipped the number of loads exempted because of data loss or a clock jump
   */
  record Outcome(int checked, int unleased, int skipped, List<Violation> violations) {}

  private LoadCheck() {}

  /** Derives reasons for reloading a key from the outcomes of its earlier loads. */
  static List<Reason> reloadReasons(List<Load> loads) {
    List<Reason> reasons = new ArrayList<>();
    for (Load load : loads) {
      if (load.leaseLostNanos != NEVER) {
        reasons.add(new Reason("lease lost", load.startNanos, load.leaseLostNanos));
      }
      if (load.endNanos == NEVER) {
        reasons.add(new Reason("worker killed", load.startNanos, NEVER));
      } else if (load.isStored()) {
        long fresh = Parameters.TIME_TO_LIVE.toNanos();
        reasons.add(
            new Reason(
                "expired",
                load.endNanos + fresh - EXPIRY_TOLERANCE_NANOS,
                load.fillEndNanos + fresh));
      } else if (load.leased && !"SUPERSEDED".equals(load.fillOutcome)) {
        reasons.add(
            new Reason(load.failed ? "failed" : "not stored", load.startNanos, load.fillEndNanos));
      }
    }
    return reasons;
  }

  static Outcome check(
      List<Load> loads,
      List<Reason> invalidations,
      List<Interval> dataLossPeriods,
      UnleasedLoadCauses causes) {
    List<Load> ordered = new ArrayList<>(loads);
    ordered.sort(Comparator.comparingLong(load -> load.startNanos));
    List<Reason> unused = reloadReasons(ordered);
    unused.addAll(invalidations);
    unused.sort(Comparator.comparingLong(Reason::to));
    List<Violation> violations = new ArrayList<>();
    int checked = 0;
    int unleased = 0;
    int skipped = 0;
    Load before = null;
    for (Load load : ordered) {
      if (!load.leased) {
        unleased++;
        if (!causes.existsBetween(
            load.worker,
            load.startNanos - CAUSE_WINDOW_NANOS,
            load.startNanos + CAUSE_WINDOW_NANOS)) {
          violations.add(unleasedViolation(load));
        }
        continue;
      }
      Load previous = before;
      before = load;
      if (previous == null) {
        checked++;
        continue;
      }
      if (Interval.anyOverlaps(dataLossPeriods, previous.startNanos, load.startNanos)) {
        skipped++;
        continue;
      }
      checked++;
      Reason reason =
          unused.stream()
              .filter(each -> each.from <= load.startNanos && each.to >= previous.startNanos)
              .findFirst()
              .orElse(null);
      if (reason == null) {
        violations.add(needlessLoadViolation(previous, load));
      } else {
        unused.remove(reason);
      }
    }
    return new Outcome(checked, unleased, skipped, violations);
  }

  /** The reasons that workers reported for loading without a lease, such as a Redis failure. */
  @FunctionalInterface
  interface UnleasedLoadCauses {
    boolean existsBetween(String worker, long from, long to);
  }

  private static Violation unleasedViolation(Load load) {
    return new Violation(
        "loads",
        "key " + load.key + " was loaded without a lease by worker " + load.worker,
        load.startNanos,
        "a degraded load, a store failure or an unstorable value, reported within 5 s",
        "none was reported");
  }

  private static Violation needlessLoadViolation(Load previous, Load load) {
    return new Violation(
        "loads",
        "key "
            + load.key
            + " was loaded by worker "
            + load.worker
            + " without a reason since the load by worker "
            + previous.worker,
        load.startNanos,
        "no load until the value expires or is invalidated, the lease is lost, or a load stores nothing",
        "a load "
            + TimeUnit.NANOSECONDS.toMillis(load.startNanos - previous.startNanos)
            + " ms after the start of the previous one, which "
            + (previous.endNanos == NEVER
                ? "never ended"
                : "took "
                    + TimeUnit.NANOSECONDS.toMillis(previous.endNanos - previous.startNanos)
                    + " ms and had the outcome "
                    + previous.fillOutcome));
  }
}
