/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.SECOND;
import static dev.paddock.simulation.traffic.TrafficHistory.TOLERANCE_NANOS;

import dev.paddock.TooManyLoadsException;
import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Checks which results the callers of one key may share (I25), also under overload (I28).
 *
 * <p>I34: A caller that misses after another client's DEL never gets an earlier load's value, if
 * the key had a {@linkplain ReceiptRules receipt} or {@code confirm-loads} is {@code always}. This
 * does not hold at the limit on confirming loads, or after a Redis fault.
 *
 * <p>I47: A call that gets no permit may share only the latest timeout of its own process, from a
 * load with equal arguments. It never shares another tenant's. If it holds a connection, it never
 * shares the timeout of a load that had none.
 */
final class SharingRules {
  private static final int MIN_OVERLOAD_TIMEOUTS = 5;
  private static final long COMMIT_WAIT_NANOS = 2 * SECOND;

  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficHistory.KeyHistory key;

  SharingRules(TrafficWorld world, TrafficHistory.KeyHistory key) {
    this.world = world;
    this.history = world.history;
    this.key = key;
  }

  void checkAnswers() {
    key.calls().stream().filter(TrafficCall::awaitedResult).forEach(this::checkAnswer);
  }

  void check() {
    checkAnswers();
    key.loads().forEach(this::checkShared);
    List<TrafficCall> admitted = key.loads().stream().filter(this::needsLease).toList();
    for (TrafficCall load : admitted) {
      admitted.forEach(other -> checkOneAtATime(load, other));
    }
  }

  private void checkAnswer(TrafficCall call) {
    if (call.ranLoad()) {
      if (!Objects.equals(call.answer, call.ownLoadOutcome)) {
        world.reportViolation(
            Invariant.I25, call + " got " + call.answer + ", not its own outcome");
      }
      return;
    }
    if ((call.answer instanceof String value && value.startsWith("put"))
        || (world.limit != null && call.answer instanceof TooManyLoadsException)) {
      return;
    }
    TrafficCall from =
        key.loads().stream()
            .filter(load ->
                call.answer instanceof String value
                    ? value.equals(load.ownLoadOutcome)
                    : TrafficSource.isSameFailure(call.answer, load.ownLoadOutcome))
            .findAny()
            .orElse(null);
    if (from != null && from.loadStatus == LoadStatus.TIMED_OUT) {
      checkSharedFailure(call, from);
    } else if (from == null
        || from.loadStatus != LoadStatus.VALUE
        || from.releasedAt > call.answeredAt
        || !from.sharesTenant(call)) {
      world.reportViolation(Invariant.I25, call + " got " + call.answer + " from " + from);
    } else if (!world.shape.hasTenants
        && history.isFaultFree(call.answeredAt)
        && key.isOutdated(from, call.start - 1)) {
      world.reportViolation(Invariant.I9, call + " got the outdated " + call.answer);
    } else if (from.detectsDeletes
        && call.missedAt != Scheduler.NEVER
        && history.isFaultFree(call.answeredAt)
        && !key.isRevoked(from.releasedAt, call.answeredAt)
        && key.isDeleted(from.loadStart, call.start - 1)) {
      world.reportViolation(
          Invariant.I34, call + " got " + call.answer + ", which a delete has outdated");
    }
  }

  /**
   * Checks that a caller ran no load of its own after waiting through a whole successful load in
   * its process. It must share that value, even if Redis did not store it (I25).
   */
  private void checkShared(TrafficCall call) {
    List<TrafficCall> here =
        key.otherLoads(call, call.missedAt, call.loadStart).filter(call::sharesProcess).toList();
    if (history.redisAlwaysAnswered
        && !world.shape.hasTenants
        && here.size() == 1
        && here.get(0).loadStatus == LoadStatus.VALUE
        && here.get(0).loadStart > call.missedAt
        && here.get(0).releasedAt < call.loadStart
        && key.otherLoads(call, 0, call.loadStart).noneMatch(TrafficCall::yieldedNoValue)
        && here.get(0).transaction == null
        && !mayHaveAskedBeforeEnd(call, here.get(0))) {
      world.reportViolation(
          Invariant.I25, call + " loaded instead of sharing " + here.get(0).ownLoadOutcome);
    }
  }

  /**
   * Returns whether the call may have asked for the lease before the given load ended, because that
   * load was invalidated or overdue. Its own load starts later if it has to queue for a permit.
   */
  private boolean mayHaveAskedBeforeEnd(TrafficCall call, TrafficCall load) {
    return history.isFaultFree(call.loadStart)
        && call.earliestLeaseAt - load.releasedAt <= TOLERANCE_NANOS
        && (key.mayBeInvalidated(load, call.loadStart) || WaitingRules.mayHedge(call, load));
  }

  private void checkSharedFailure(TrafficCall call, TrafficCall from) {
    // Permit shortages are not recorded during a Redis fault, so assume that the call queued.
    boolean queued =
        world.shortages.mayHaveDelayed(call)
            || (world.limit != null && !history.isFaultFree(call.answeredAt));
    // If the call queued, ignore loads that ended just as it left the queue.
    List<TrafficCall> streak =
        timeoutStreak(call, call.answeredAt - (queued ? TOLERANCE_NANOS : 0), false);
    Invariant invariant = queued ? Invariant.I47 : Invariant.I28;
    if (world.shape.hasTenants
        || !from.sharesProcess(call)
        || from.arrival.user() != call.arrival.user()) {
      world.reportViolation(invariant, call + " got the failure of another caller, " + from);
    } else if (Objects.equals(call.answer, from.ownLoadOutcome)) {
      world.reportViolation(Invariant.I25, call + " got the exception object of " + from);
    } else if (call.transaction != null && from.transaction == null) {
      world.reportViolation(invariant, call + " has a connection, but got the failure of " + from);
    } else if (!queued
        && !isOverload(streak)
        && !isOverload(timeoutStreak(call, call.answeredAt - 1, false))) {
      world.reportViolation(
          Invariant.I28, call + " got a failure after " + streak.size() + " timeouts");
    } else if (!streak.isEmpty()
        && from.loadEnd < streak.get(streak.size() - 1).loadEnd - TOLERANCE_NANOS) {
      world.reportViolation(invariant, call + " got the failure of " + from + ", not the latest");
    }
  }

  private static boolean isOverload(List<TrafficCall> streak) {
    return streak.size() >= MIN_OVERLOAD_TIMEOUTS
        && streak.get(streak.size() - 1).loadEnd - streak.get(0).loadEnd >= 2 * SECOND;
  }

  /** Returns whether the call's process may consider the source overloaded at that time. */
  boolean mayBeOverloaded(TrafficCall call, long time) {
    return !world.shape.hasTenants && isOverload(timeoutStreak(call, time, false));
  }

  /**
   * Returns the latest consecutive timeouts in a call's process. Another outcome or a long pause
   * ends the streak. A read-write transaction's unshared load does not count.
   *
   * @param strict whether events that the process may not have noticed also end the streak
   */
  private List<TrafficCall> timeoutStreak(TrafficCall call, long time, boolean strict) {
    List<TrafficCall> streak = new ArrayList<>();
    long until = time;
    for (int i = key.loads().size() - 1; i >= 0; i--) {
      TrafficCall load = key.loads().get(i);
      if (load.releasedAt > time
          || load.loadStatus == LoadStatus.CANCELLED
          || load.mayWrite()
          || !(strict || load.sharesProcess(call))) {
        continue;
      }
      if (load.loadStatus != LoadStatus.TIMED_OUT) {
        // In strict mode, drop timeouts that ended before all processes knew this load's outcome.
        streak.removeIf(timeout -> strict && timeout.loadEnd <= load.releasedAt + TOLERANCE_NANOS);
        break;
      }
      if (load.sharesProcess(call)) {
        if (endsStreak(load, until, strict)) {
          break;
        }
        streak.add(0, load);
        until = load.loadEnd;
      }
    }
    return streak;
  }

  /**
   * Returns whether the process had a cache hit after this timed-out load, or had no call for ten
   * times the load's duration. Either ends a streak of timeouts.
   */
  private boolean endsStreak(TrafficCall timeout, long until, boolean strict) {
    long last = timeout.loadEnd;
    long limit = 10 * timeout.loadNanos() + (strict ? -TOLERANCE_NANOS : TOLERANCE_NANOS);
    for (TrafficCall call : key.calls()) {
      if (!call.sharesProcess(timeout)
          || call.start > until
          || call.answeredAt <= timeout.loadEnd) {
        continue;
      }
      boolean hit =
          (strict ? !call.ranLoad() : call.missedAt == Scheduler.NEVER)
              && call.answer instanceof String
              && call.answeredAt < until;
      if (hit || call.start - last > limit) {
        return true;
      }
      last = Math.max(last, strict ? call.start : call.answeredAt);
    }
    return until - last > limit;
  }

  /** Returns whether the source was overloaded, so that this load could only run with the lease. */
  private boolean needsLease(TrafficCall load) {
    if (world.shape.hasTenants
        || world.shape.hasUserArgument
        || !history.isFaultFree(load.loadStart)) {
      return false;
    }
    List<TrafficCall> streak = timeoutStreak(load, load.loadStart, true);
    return isOverload(streak.stream().filter(each -> each.loadEnd < load.missedAt).toList())
        && !cannotShareTimeout(load, streak.get(streak.size() - 1))
        && !mayHaveSkippedCommitWait(load)
        && key.calls().stream()
            .noneMatch(
                call -> call.sharesProcess(load) && mayHaveSeenTwoLostLeases(call, load.loadStart));
  }

  /**
   * Returns whether the waiter may have to load for itself after a timeout, because it holds a
   * database connection and the load that timed out did not.
   */
  private boolean cannotShareTimeout(TrafficCall waiter, TrafficCall latest) {
    return waiter.transaction != null
        && latest.transaction == null
        && key.loads().stream()
            .anyMatch(load ->
                load.loadStatus == LoadStatus.TIMED_OUT
                    && load.loadEnd > waiter.missedAt - TOLERANCE_NANOS
                    && load.loadEnd <= waiter.loadStart);
  }

  /** Returns whether a transaction with deferred puts may have skipped waiting for a commit. */
  private boolean mayHaveSkippedCommitWait(TrafficCall call) {
    return call.hasDeferredPuts
        && key.otherLoads(call, call.loadStart - TOLERANCE_NANOS, call.loadStart)
            .anyMatch(load -> load.transaction != null && load.loadEnd <= call.loadStart);
  }

  private boolean mayHaveSeenTwoLostLeases(TrafficCall waiter, long time) {
    return waiter.waitsAt(time)
        && key.otherLoads(waiter, waiter.missedAt, time)
                .filter(load -> mayHaveLostLease(load, time))
                .count()
            >= 2;
  }

  /** Returns whether cancellation, invalidation or a late commit may have ended a load's lease. */
  private boolean mayHaveLostLease(TrafficCall load, long time) {
    return load.loadStatus == LoadStatus.CANCELLED
        || key.mayBeInvalidated(load, time)
        || Math.min(load.releasedAt, time) - load.loadEnd >= COMMIT_WAIT_NANOS;
  }

  private void checkOneAtATime(TrafficCall load, TrafficCall earlier) {
    if (!earlier.equals(load)
        && earlier.runsWithin(load.loadStart, load.loadStart)
        && !WaitingRules.mayHedge(load, earlier)
        && !key.mayBeInvalidated(earlier, load.loadStart)) {
      world.reportViolation(Invariant.I28, load + " loaded beside " + earlier + " under overload");
    }
  }
}
