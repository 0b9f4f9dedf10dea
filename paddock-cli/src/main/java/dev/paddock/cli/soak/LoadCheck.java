/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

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
   * How early a value may appear to expire. A process's estimate of the server's clock can be off
   * by one round trip, which the command timeout bounds.
   */
  static final long EARLY_NANOS = Terms.COMMAND_TIMEOUT.toNanos();

  /**
   * The cause of an unleased load must be reported within this time before or after the load
   * starts.
   */
  private static final long CAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long NEVER = Long.MAX_VALUE;

  static final class Load {
    final String worker;
    final int key;
    final long begun;
    final boolean leased;

    /** When the load ended, or {@link #NEVER} if its worker was killed first. */
    long ended = NEVER;

    boolean failed;

    /** The outcome of storing the value, or null if none was reported. */
    @Nullable String fill;

    long fillAt = NEVER;

    /** When the lease was reported lost, or {@link #NEVER}. */
    long lostAt = NEVER;

    Load(String worker, int key, long begun, boolean leased) {
      this.worker = worker;
      this.key = key;
      this.begun = begun;
      this.leased = leased;
    }

    boolean isStored() {
      return fill != null && fill.startsWith("STORED");
    }
  }

  /** An event that justifies one more load, and the interval in which it may have occurred. */
  record Reason(String what, long from, long to) {}

  /**
   * The result of checking one key.
   *
   * @param judged the number of leased loads that were checked
   * @param unleased the number of loads without an exclusive lease
   * @param passedOver the number of loads exempted because of data loss or a clock jump
   */
  record Outcome(int judged, int unleased, int passedOver, List<Violation> violations) {}

  private LoadCheck() {}

  /** Derives reasons for reloading a key from the outcomes of its earlier loads. */
  static List<Reason> reasons(List<Load> loads) {
    List<Reason> reasons = new ArrayList<>();
    for (Load load : loads) {
      if (load.lostAt != NEVER) {
        reasons.add(new Reason("lease lost", load.begun, load.lostAt));
      }
      if (load.ended == NEVER) {
        reasons.add(new Reason("worker killed", load.begun, NEVER));
      } else if (load.isStored()) {
        long fresh = Terms.TIME_TO_LIVE.toNanos();
        reasons.add(new Reason("expired", load.ended + fresh - EARLY_NANOS, load.fillAt + fresh));
      } else if (load.leased && !"SUPERSEDED".equals(load.fill)) {
        reasons.add(new Reason(load.failed ? "failed" : "not stored", load.begun, load.fillAt));
      }
    }
    return reasons;
  }

  /** Checks the loads of one key. */
  static Outcome judge(
      List<Load> loads, List<Reason> invalidations, List<Span> forgetful, Causes causes) {
    List<Load> ordered = new ArrayList<>(loads);
    ordered.sort(Comparator.comparingLong(load -> load.begun));
    List<Reason> unused = reasons(ordered);
    unused.addAll(invalidations);
    unused.sort(Comparator.comparingLong(Reason::to));
    List<Violation> violations = new ArrayList<>();
    int judged = 0;
    int unleased = 0;
    int passedOver = 0;
    Load before = null;
    for (Load load : ordered) {
      if (!load.leased) {
        unleased++;
        if (!causes.near(load.worker, load.begun - CAUSE_NANOS, load.begun + CAUSE_NANOS)) {
          violations.add(unprotected(load));
        }
        continue;
      }
      Load previous = before;
      before = load;
      if (previous == null) {
        judged++;
        continue;
      }
      if (Span.anyTouches(forgetful, previous.begun, load.begun)) {
        passedOver++;
        continue;
      }
      judged++;
      Reason reason =
          unused.stream()
              .filter(each -> each.from <= load.begun && each.to >= previous.begun)
              .findFirst()
              .orElse(null);
      if (reason == null) {
        violations.add(withoutReason(previous, load));
      } else {
        unused.remove(reason);
      }
    }
    return new Outcome(judged, unleased, passedOver, violations);
  }

  /** Looks up whether a worker reported a cause for unleased loads during an interval. */
  @FunctionalInterface
  interface Causes {
    boolean near(String worker, long from, long to);
  }

  private static Violation unprotected(Load load) {
    return new Violation(
        "loads",
        "key " + load.key + " was loaded without a lease by worker " + load.worker,
        load.begun,
        "a degraded load, a store failure or an unstorable value, reported within 5 s",
        "none was reported");
  }

  private static Violation withoutReason(Load previous, Load load) {
    return new Violation(
        "loads",
        "key "
            + load.key
            + " was loaded by worker "
            + load.worker
            + " without a reason since the load by worker "
            + previous.worker,
        load.begun,
        "no load until the value expires or is invalidated, the lease is lost, or a load stores nothing",
        "a load "
            + TimeUnit.NANOSECONDS.toMillis(load.begun - previous.begun)
            + " ms after the start of the previous one, which "
            + (previous.ended == NEVER
                ? "never ended"
                : "took "
                    + TimeUnit.NANOSECONDS.toMillis(previous.ended - previous.begun)
                    + " ms and had the outcome "
                    + previous.fill));
  }
}
