/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.SECOND;
import static dev.paddock.simulation.traffic.TrafficHistory.TOLERANCE_NANOS;

import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import dev.paddock.simulation.world.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks when the callers of one key wait and when they load (I10, I26, I29). The history does not
 * show which load a caller waits for, so each check accepts any load that was running.
 */
final class WaitingRules {
  private static final long MAX_COMMIT_WAIT_NANOS = 20_000_000L;

  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficHistory.KeyHistory key;
  private final Map<TrafficCall, Long> bypassEnds = new HashMap<>();

  WaitingRules(TrafficWorld world, TrafficHistory.KeyHistory key) {
    this.world = world;
    this.history = world.history;
    this.key = key;
  }

  void check() {
    for (TrafficCall call : key.calls()) {
      if (world.waitsOnlyForLoads(call)) {
        checkWait(call);
        checkHedged(call);
      }
    }
    for (TrafficCall load : key.loads()) {
      if (!history.isFaultFree(load.loadStart)) {
        checkHedgeAfterOutage(load);
      } else if (!mayBeQueuedDuplicate(load)) {
        checkLoadNeeded(load);
      }
    }
  }

  /**
   * Checks that some load was running throughout a call's wait, and that the call stopped waiting
   * after a usable result or a second failed load (I26).
   */
  private void checkWait(TrafficCall call) {
    int failures = 0;
    int lost = 0;
    boolean missedAnOutcome = false;
    boolean awaitsSecondLoad = false;
    long from = call.missedAt;
    while (call.waitEnd() > from + TOLERANCE_NANOS) {
      List<TrafficCall> awaited = key.otherLoads(call, from, from + TOLERANCE_NANOS).toList();
      if (awaited.isEmpty()) {
        world.reportViolation(
            Invariant.I26, call + " waited at " + millis(from) + " although nobody loaded");
        return;
      }
      if (lost >= 2 && call.waitEnd() > from + 2 * TOLERANCE_NANOS && !world.shape.hasTenants) {
        if (key.otherLoads(call, from, from + 2 * TOLERANCE_NANOS).noneMatch(call::sharesProcess)) {
          world.reportViolation(
              Invariant.I26, call + " waited for other processes after two lost loads");
        }
      }
      long before = from + TOLERANCE_NANOS;
      TrafficCall last = awaited.get(awaited.size() - 1);
      from = last.releasedAt;
      if (call.waitEnd() <= from + TOLERANCE_NANOS) {
        return;
      }
      boolean signalled = mayBeWokenByOtherTenant(call, awaited, from);
      if (signalled) {
        // Reset the failure count, because a caller starts a new wait when another tenant wakes it.
        failures = 0;
      }
      if (key.otherLoads(call, from - 1, from - 1)
          .anyMatch(load -> load.sharesProcess(call) && load.loadStart > before)) {
        // Skip the checks, as the caller may now be waiting for a later load in its own process.
        continue;
      }
      if (!missedAnOutcome
          && last.sharesProcess(call)
          && last.yieldedNoValue()
          && last.endedDuringLeaseRequest
          && mayBeOverdue(last)) {
        // The caller had just left an overdue load to watch Redis instead. Its first reply ignores
        // the outcomes that its own process is reporting, so it may wait for one more load.
        missedAnOutcome = true;
        continue;
      }
      boolean mayBeLost = signalled || awaited.stream().anyMatch(this::mayLackUsableOutcome);
      // A call sees only the second load if it arrived after the first, or that one was cancelled.
      boolean followsEviction =
          awaited.stream().anyMatch(load -> load.followsEviction)
              || (mayBeLost && lost > 0 && last.isSecondLoad);
      if (!awaitsSecondLoad && followsEviction) {
        // Once in a wait, the first and the second load after an eviction count as one.
        awaitsSecondLoad = true;
      } else if (mayBeLost) {
        lost += awaited.stream().anyMatch(load -> load.hasFailed() || mayBeHedged(load)) ? 0 : 1;
      } else if (awaited.stream().noneMatch(TrafficCall::hasFailed)) {
        if (!hasUnconfirmedHedge(last)) {
          world.reportViolation(
              Invariant.I26, call + " still waited after the results of " + awaited);
        }
      } else if (!isHedgedAsItEnds(call, last) && !mayHaveUnusableHedge(last) && ++failures == 2) {
        world.reportViolation(
            Invariant.I26, call + " still waited after a second failure: " + awaited);
      }
    }
  }

  /** Returns whether another tenant may have woken the call, after loading or finding its value. */
  private boolean mayBeWokenByOtherTenant(TrafficCall call, List<TrafficCall> awaited, long end) {
    return world.shape.hasTenants
        && (awaited.stream().anyMatch(this::mayLackUsableOutcome)
            || key.calls().stream()
                .filter(
                    other -> !other.sharesTenant(call) && !other.ranLoad() && other.awaitedResult())
                .anyMatch(
                    other -> other.waitsAt(end) && other.answeredAt <= end + TOLERANCE_NANOS));
  }

  /**
   * Returns whether the call's process may have started a hedge just as the load ended. Its waiters
   * then follow the hedge, and never see the load's outcome.
   */
  private boolean isHedgedAsItEnds(TrafficCall call, TrafficCall load) {
    return key.otherLoads(
            call, load.releasedAt - TOLERANCE_NANOS, load.releasedAt + TOLERANCE_NANOS)
        .filter(hedge ->
            hedge.sharesProcess(call) && hedge.loadStart >= load.releasedAt - TOLERANCE_NANOS)
        .anyMatch(hedge -> mayHedge(hedge, load));
  }

  /**
   * Returns whether waiters may have missed this load's end, because they had switched to a second
   * load that gave them no usable outcome.
   */
  private boolean mayHaveUnusableHedge(TrafficCall load) {
    return key.otherLoads(load, load.releasedAt - TOLERANCE_NANOS, load.releasedAt)
        .anyMatch(hedge -> mayHedge(hedge, load) && mayLackUsableOutcome(hedge));
  }

  /** Returns whether a hedge ended before this load, with a value that needs a confirming load. */
  private boolean hasUnconfirmedHedge(TrafficCall load) {
    return key.otherLoads(load, load.loadStart, load.releasedAt)
        .anyMatch(hedge ->
            hedge.unconfirmed && hedge.releasedAt <= load.releasedAt && mayHedge(hedge, load));
  }

  /**
   * Returns whether a load may have been overdue when it was released. That takes a second, unless
   * the load has no database connection and its waiters may have one.
   */
  private boolean mayBeOverdue(TrafficCall load) {
    return load.releasedAt - load.loadStart >= SECOND - TOLERANCE_NANOS
        || (world.shape.hasTransactions && load.transaction == null);
  }

  private boolean mayBeHedged(TrafficCall load) {
    return world.shape.hasTransactions || load.loadNanos() >= SECOND - TOLERANCE_NANOS;
  }

  /**
   * Returns whether waiters may be unable to use a load's outcome, because the load was cancelled
   * or invalidated, must be confirmed by a second load, or belongs to another tenant.
   */
  private boolean mayLackUsableOutcome(TrafficCall load) {
    return load.loadStatus == LoadStatus.CANCELLED
        || load.unconfirmed
        || key.mayBeInvalidated(load, load.releasedAt + TOLERANCE_NANOS)
        || (world.shape.hasTenants && load.loadStatus == LoadStatus.VALUE);
  }

  /** Checks that a waiter starts a second load once the first is overdue (I29). */
  private void checkHedged(TrafficCall call) {
    List<TrafficCall> running =
        key.otherLoads(call, call.missedAt, call.missedAt + TOLERANCE_NANOS).toList();
    if (running.size() == 1) {
      TrafficCall load = running.get(0);
      long due = Math.max(call.missedAt, load.loadStart + maxHedgeDelay(world, load.loadStart));
      if (call.waitEnd() > due + TOLERANCE_NANOS
          && load.loadEnd > due + TOLERANCE_NANOS
          && key.otherLoads(load, load.loadStart - TOLERANCE_NANOS, due + TOLERANCE_NANOS)
              .findAny()
              .isEmpty()) {
        world.reportViolation(
            Invariant.I29, "the overdue load of " + load + " was not hedged for " + call);
      }
    }
  }

  /** Returns the longest that a load starting at this time can run before it counts as overdue. */
  private static long maxHedgeDelay(TrafficWorld world, long time) {
    long longest = world.shape.medianLoadMillis * 1_000_000L;
    for (TrafficCall load : world.history.calls) {
      longest = load.loadEnd <= time ? Math.max(longest, load.loadNanos()) : longest;
    }
    return Math.max(world.isWarm ? SECOND : 5 * SECOND, 3 * (longest + TOLERANCE_NANOS))
        + SECOND / 10;
  }

  /**
   * Returns whether {@code hedge} may run beside {@code load}: it started at least one second
   * later, or only {@code hedge} has a database connection.
   */
  static boolean mayHedge(TrafficCall hedge, TrafficCall load) {
    return hedge.loadStart - load.loadStart >= SECOND - TOLERANCE_NANOS
        || (hedge.transaction != null && load.transaction == null);
  }

  /** Returns whether the load has ended, and the call may skip waiting for the load's commit. */
  private static boolean mayStopWaitingForCommit(TrafficCall call, TrafficCall load) {
    return call.hasDeferredPuts && load.loadEnd <= call.loadStart;
  }

  /** Returns whether the call may have loaded alone, rather than wait for another's commit. */
  private boolean mayHaveSkippedCommitWait(TrafficCall call) {
    return key.otherLoads(call, call.loadStart - TOLERANCE_NANOS, call.loadStart)
        .anyMatch(load -> mayStopWaitingForCommit(call, load));
  }

  /** Returns whether the call may have queued for a permit after an event that allows a reload. */
  private boolean mayBeQueuedDuplicate(TrafficCall call) {
    return world.shortages.mayHaveDelayed(call)
        && (key.isWritten(call.earliestLeaseAt - TOLERANCE_NANOS, call.loadStart)
            || key.calls().stream().anyMatch(other -> gaveUpBefore(other, call.loadStart))
            || key.otherLoads(call, 0, call.loadStart)
                .anyMatch(load ->
                    load.yieldedNoValue() || mayLackUsableOutcome(load) || mayBeHedged(load)));
  }

  /** Returns whether the caller had given up by that time, which can cancel a queued load. */
  private static boolean gaveUpBefore(TrafficCall call, long time) {
    return (call.isRejected() || !call.awaitedResult()) && call.waitEnd() <= time;
  }

  /** Checks that a load that duplicates a running or successful one is justified (I10). */
  private void checkLoadNeeded(TrafficCall call) {
    long now = call.loadStart;
    List<TrafficCall> enough =
        key.otherLoads(call, call.missedAt, now)
            .filter(load -> load.sharesTenant(call) && !key.mayBeInvalidated(load, now))
            .filter(load ->
                load.releasedAt > now
                    ? holdsLease(load, now)
                    : load.loadStatus == LoadStatus.VALUE && !load.unconfirmed)
            // Ignore a load that another process may have just started without the lease.
            .filter(load ->
                load.loadStart < now - TOLERANCE_NANOS
                    || load.sharesProcess(call)
                    || !followsTwoUnusableLoads(load, List.of()))
            .toList();
    if (!enough.isEmpty()
        && key.otherLoads(call, now - TOLERANCE_NANOS, now).noneMatch(load -> mayHedge(call, load))
        && !mayHaveSkippedCommitWait(call)
        && !mayBypass(call)
        && !followsTwoUnusableLoads(call, enough)) {
      world.reportViolation(Invariant.I10, call + " loaded although " + enough.get(0) + " did");
    }
  }

  /** Returns whether a load certainly holds the lease. If loads overlap, either may have had it. */
  private boolean holdsLease(TrafficCall load, long now) {
    // If this load may have skipped waiting, treat loads that ended just before it as overlapping.
    // Redis may not have released their lease yet when this load started.
    long from =
        load.loadStart
            - (mayBypass(load) || followsTwoUnusableLoads(load, List.of()) ? TOLERANCE_NANOS : 0);
    return key.otherLoads(load, from, now).allMatch(other -> other.releasedAt > now)
        && !mayBeQueuedDuplicate(load);
  }

  /**
   * Returns whether the call may load without waiting: a recent result was uncacheable or two loads
   * have failed, and the call's process has loaded no value since.
   */
  private boolean mayBypass(TrafficCall call) {
    long since = 0;
    for (TrafficCall load : key.loads()) {
      if (load.loadStatus == LoadStatus.VALUE
          && load.sharesProcess(call)
          && load.releasedAt + TOLERANCE_NANOS < call.missedAt) {
        since = load.releasedAt;
      }
    }
    List<TrafficCall> withoutValue =
        key.otherLoads(call, since - TOLERANCE_NANOS, call.loadStart)
            .filter(load -> load.yieldedNoValue() && load.releasedAt <= call.loadStart)
            .toList();
    return withoutValue.stream()
        .filter(load -> call.loadStart <= bypassEnd(load))
        .anyMatch(load ->
            load.loadStatus == LoadStatus.UNSTORED
                || withoutValue.stream().anyMatch(other -> areConsecutive(load, other))
                || isSecondFailureForWaiter(load, call.loadStart));
  }

  /**
   * Returns when callers must stop bypassing after a load that produced no value. The bypass lasts
   * twice as long as the load did. If a write invalidated the previous load, both loads are timed
   * as one, because a waiter may not have noticed that the lease changed hands.
   */
  private long bypassEnd(TrafficCall load) {
    return bypassEnds.computeIfAbsent(
        load,
        any -> {
          long start =
              key.otherLoads(load, load.loadStart - 2 * SECOND, load.loadStart)
                  .filter(other ->
                      key.isWritten(
                          other.loadStart - TOLERANCE_NANOS,
                          Math.min(other.releasedAt + TOLERANCE_NANOS, load.loadStart)))
                  .mapToLong(other -> other.loadStart)
                  .reduce(load.loadStart, Math::min);
          return load.releasedAt + 2 * (load.releasedAt - start) + 3 * TOLERANCE_NANOS;
        });
  }

  private boolean areConsecutive(TrafficCall one, TrafficCall other) {
    return !one.equals(other)
        && one.loadStart <= bypassEnd(other)
        && other.loadStart <= bypassEnd(one);
  }

  /** Returns whether this load and another both ended without a value during one call's wait. */
  private boolean isSecondFailureForWaiter(TrafficCall load, long now) {
    return key.calls().stream()
        .filter(waiter -> waiter.waitsAt(load.releasedAt))
        .anyMatch(waiter ->
            key.otherLoads(load, waiter.missedAt, now)
                .filter(other -> other.yieldedNoValue() && other.releasedAt <= now)
                .anyMatch(other -> waiter.waitsAt(other.releasedAt)));
  }

  /**
   * Returns whether a waiter in the call's process may already have waited for two loads without
   * getting a usable value. The process may then load without the lease.
   */
  private boolean followsTwoUnusableLoads(TrafficCall call, List<TrafficCall> beside) {
    long now = call.loadStart;
    boolean shares =
        world.shape.hasTenants
            || beside.stream()
                .filter(load -> !mayHaveSkippedCommitWait(load))
                .noneMatch(
                    load -> load.sharesProcess(call) && load.loadStart > now - TOLERANCE_NANOS);
    return shares
        && key.calls().stream()
            .filter(waiter -> waiter.sharesProcess(call) && waiter.missedAt <= now)
            .filter(waiter -> waiter.waitEnd() >= now - TOLERANCE_NANOS)
            .anyMatch(waiter ->
                key.otherLoads(waiter, waiter.start, now)
                        .filter(load ->
                            load.loadStatus != LoadStatus.VALUE || mayLackUsableOutcome(load))
                        .count()
                    >= 2);
  }

  /**
   * Checks that after an outage, a waiter asks Redis before it duplicates a slow local load (I29).
   */
  private void checkHedgeAfterOutage(TrafficCall call) {
    long now = call.loadStart;
    // Allow a second plus one command timeout for the circuit breaker to close.
    long answering = history.faultsEnd + SECOND + world.settings.commandTimeout.toNanos();
    if (!call.askedForLease
        && !world.shortages.mayHaveDelayed(call)
        && call.lastReadSucceeded
        && now > answering
        && !world.shape.hasTenants
        && key.otherLoads(call, now, now).anyMatch(call::sharesProcess)
        && key.otherLoads(call, now, now).noneMatch(load -> mayStopWaitingForCommit(call, load))
        && key.otherLoads(call, call.missedAt, now).allMatch(load -> load.releasedAt > now)) {
      world.reportViolation(Invariant.I29, call + " hedged a load without asking Redis");
    }
  }

  /** Checks that a transaction with deferred puts waits only briefly for another's commit (I26). */
  static void checkCommitWaits(TrafficWorld world) {
    for (TrafficCall call : world.history.calls) {
      if (call.hasDeferredPuts && world.waitsOnlyForLoads(call)) {
        long waited = commitWaitNanos(world, call);
        if (waited > MAX_COMMIT_WAIT_NANOS) {
          world.reportViolation(Invariant.I26, call + " waited for a commit for " + millis(waited));
        }
      }
    }
  }

  /** Returns how long a call kept waiting for commits after all the loads had ended. */
  private static long commitWaitNanos(TrafficWorld world, TrafficCall call) {
    long loaded =
        world
            .history
            .forKey(call.arrival.key())
            .otherLoads(call, call.missedAt, call.waitEnd() - TOLERANCE_NANOS)
            .mapToLong(load -> load.loadEnd)
            .reduce(call.missedAt, Math::max);

    return Math.max(0, call.waitEnd() - loaded - TOLERANCE_NANOS);
  }

  private static String millis(long nanos) {
    return nanos / 1_000_000L + " ms";
  }
}
