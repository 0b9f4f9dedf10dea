/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.TrafficHistory.SECOND;
import static dev.paddock.simulation.TrafficHistory.TOLERANCE_NANOS;

import dev.paddock.TooManyLoadsException;
import dev.paddock.simulation.TrafficCall.LoadStatus;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the load limit in the {@code permits} world.
 *
 * <p>As a duration, a <i>timeout</i> is the source's query timeout, but at least 1 s. A
 * <i>round</i> is the time in which each process gets a permit: one timeout, or proportionally more
 * with more processes than permits. The processes must have <i>noticed</i> an incident after three
 * rounds and two timeouts.
 *
 * <ul>
 *   <li>I19: No more loads run than the limit allows, until the first Redis fault and again after
 *       recovery.
 *   <li>I44: Once an outage is noticed, no call in progress is older than five timeouts, whether it
 *       is queued itself or waits for another process's queued load. No more calls are in progress
 *       than arrived in the last three timeouts. The start of an outage is not checked, and with
 *       ten processes and one or two permits, the run ends before it must be noticed.
 *   <li>I45: A call fails for lack of a permit only at {@code max-wait}, if the queue is full, or
 *       if its process has had repeated timeouts, in at least one of 20 loads. This last reason
 *       expires three timeouts after the latest timed-out load, or after ten if the process has not
 *       loaded a value since.
 *   <li>I46: Once slow keys are noticed, four in five calls for healthy keys succeed if there are
 *       two permits per process, and half of them if there is one. This is checked only with a
 *       queue and at least four permits. With more processes than permits, healthy keys do fail.
 * </ul>
 *
 * <p>If several caches share the limit, I44 allows nine and five timeouts instead of five and
 * three. I45 counts each cache separately, and accepts the timeouts of other caches as a reason
 * once a call has waited for three timeouts.
 */
final class LimitRules {
  private static final int LONGEST_CALL_TIMEOUTS = 5;
  private static final int IN_PROGRESS_TIMEOUTS = 3;

  /** The additional wait that is allowed if several caches share the limit, in query timeouts. */
  private static final int SHARED_EXTRA_TIMEOUTS = 2;

  /** Timeouts count as rare if fewer than one in this many loads of a process times out. */
  private static final int LOADS_PER_RARE_TIMEOUT = 20;

  /**
   * How long calls may still be rejected after the last timed-out load, in multiples of the query
   * timeout. Applies if another load has succeeded since.
   */
  private static final int RECOVERY_TIMEOUTS = 3;

  /** Like {@link #RECOVERY_TIMEOUTS}, but applies if no load has succeeded since. */
  private static final int IDLE_TIMEOUTS = 10;

  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficLimit limit;
  private final @Nullable Incident incident;
  private final List<TrafficCall> loads;

  /** The source's query timeout, but at least 1 s, because waiters in other processes poll. */
  private final long timeoutNanos;

  /** The time allowed for every process to get permits and see its own loads time out. */
  private final long detectionNanos;

  LimitRules(TrafficWorld world, TrafficLimit limit) {
    this.world = world;
    this.history = world.history;
    this.limit = limit;
    this.incident = world.shape.incident;
    this.loads = history.calls.stream().filter(TrafficCall::ranLoad).toList();
    this.timeoutNanos = Math.max(SECOND, world.shape.timeoutMillis * 1_000_000L);
    long round = Math.max(timeoutNanos, timeoutNanos * world.shape.processes / limit.permits());
    this.detectionNanos = 2 * timeoutNanos + 3 * round;
  }

  void check() {
    loads.stream()
        .filter(load -> history.isFaultFree(load.loadStart))
        .forEach(this::checkConcurrentLoads);
    history.calls.stream().filter(TrafficCall::isRejected).forEach(this::checkRejected);
    if (incident != null && incident.stallMillis() > 0) {
      checkOutage(world.source.stalledFrom + detectionNanos, world.source.stalledUntil);
    }
    if (incident != null && incident.hasSlowKeys() && !world.plannedCalls().isEmpty()) {
      checkHealthyKeys(world.plannedCalls().get(0).start + detectionNanos);
    }
  }

  private void checkConcurrentLoads(TrafficCall load) {
    List<TrafficCall> running =
        loads.stream()
            .filter(other -> other.loadStart <= load.loadStart && load.loadStart < other.loadEnd)
            .toList();
    if (running.size() > limit.permits()) {
      world.reportViolation(
          Invariant.I19, "the limit is " + limit.permits() + ", but " + running + " ran");
    }
  }

  /** Checks that calls do not pile up (I44). Without Paddock, each would end after one timeout. */
  private void checkOutage(long noticed, long end) {
    long extra = limit.caches() > 1 ? SHARED_EXTRA_TIMEOUTS * timeoutNanos : 0;
    // Add the extra wait twice, since a call may queue for another caller's load and then its own.
    long longest = LONGEST_CALL_TIMEOUTS * timeoutNanos + 2 * extra;
    for (TrafficCall call : history.calls) {
      long now = call.start;
      if (Math.min(call.answeredAt, end) > Math.max(noticed, now + longest)) {
        world.reportViolation(Invariant.I44, call + " took " + millis(call.answeredAt - now));
      } else if (noticed <= now && now < end) {
        long inProgress = history.inProgressAt(now);
        long since = now - IN_PROGRESS_TIMEOUTS * timeoutNanos - extra;
        if (inProgress > count(other -> since < other.start && other.start <= now)) {
          world.reportViolation(
              Invariant.I44, inProgress + " calls were in progress at " + millis(now));
        }
      }
    }
  }

  private void checkRejected(TrafficCall call) {
    long now = call.answeredAt;
    if (now - call.missedAt < TrafficWorld.MAX_WAIT.toNanos() - TOLERANCE_NANOS
        && !mayHaveFoundQueueFull(call)
        && !keepsTimingOut(call, load -> sharesCache(load, call))
        && !waitedThroughOtherCachesTimeouts(call)
        && !mayHaveSharedTimeout(call)) {
      world.reportViolation(
          Invariant.I45,
          call + " failed after " + millis(now - call.missedAt) + ": " + call.answer);
    }
  }

  /** Returns whether the call may have received another load's timeout under overload (I28). */
  private boolean mayHaveSharedTimeout(TrafficCall call) {
    SharingRules sharing = new SharingRules(world, history.forKey(call.arrival.key()));
    return !(call.answer instanceof TooManyLoadsException)
        && (sharing.mayBeOverloaded(call, call.answeredAt)
            || sharing.mayBeOverloaded(call, call.answeredAt - 1));
  }

  /**
   * Returns whether the permit queue may have been full, judging by the number of waiting callers.
   * A cancelled caller counts for 100 ms after its cancellation or its miss, whichever is later.
   */
  private boolean mayHaveFoundQueueFull(TrafficCall call) {
    long now = call.answeredAt;
    return limit.maxQueued()
        <= count(
            other ->
                sharesCache(other, call)
                    && !other.equals(call)
                    && other.missedAt <= now
                    && Math.max(other.missedAt, other.waitEnd())
                            + (other.awaitedResult()
                                ? TOLERANCE_NANOS
                                : SECOND / 10 + TOLERANCE_NANOS)
                        >= now);
  }

  private boolean sharesCache(TrafficCall one, TrafficCall other) {
    return one.sharesProcess(other)
        && limit.cacheOf(one.arrival.key()) == limit.cacheOf(other.arrival.key());
  }

  private boolean waitedThroughOtherCachesTimeouts(TrafficCall call) {
    return call.answeredAt - call.missedAt
            >= (1 + SHARED_EXTRA_TIMEOUTS) * timeoutNanos - TOLERANCE_NANOS
        && keepsTimingOut(call, call::sharesProcess);
  }

  /** Returns whether, at the call's end, the selected loads had timed out often and recently. */
  private boolean keepsTimingOut(TrafficCall call, Predicate<TrafficCall> selected) {
    List<TrafficCall> own =
        loads.stream()
            .filter(load -> selected.test(load) && load.loadEnd <= call.answeredAt)
            .sorted(Comparator.comparingLong(load -> load.loadEnd))
            .toList();
    int[] timeouts =
        IntStream.range(0, own.size())
            .filter(i -> own.get(i).loadStatus == LoadStatus.TIMED_OUT)
            .toArray();
    int last = timeouts.length - 1;
    if (last < 1 || areTimeoutsRare(own, timeouts)) {
      return false;
    }
    boolean recovered =
        own.stream().skip(timeouts[last]).anyMatch(load -> load.loadStatus == LoadStatus.VALUE);
    long since = call.answeredAt - own.get(timeouts[last]).loadEnd;
    return since
        <= (recovered ? RECOVERY_TIMEOUTS : IDLE_TIMEOUTS) * timeoutNanos + TOLERANCE_NANOS;
  }

  /** Returns whether the latest timeouts are far apart, either in time or in number of loads. */
  private boolean areTimeoutsRare(List<TrafficCall> own, int[] timeouts) {
    int last = timeouts.length - 1;
    long pause = own.get(timeouts[last]).loadEnd - own.get(timeouts[last - 1]).loadEnd;
    return pause > IDLE_TIMEOUTS * timeoutNanos + TOLERANCE_NANOS
        || IntStream.rangeClosed(1, Math.min(3, last))
            .allMatch(
                back -> timeouts[last] - timeouts[last - back] > back * LOADS_PER_RARE_TIMEOUT);
  }

  /**
   * Checks that most calls for healthy keys succeed while other keys are slow (I46). Skips limits
   * with no queue, or with fewer permits than processes. Also skips very small limits, under which
   * the run ends before each slow key has timed out once.
   */
  private void checkHealthyKeys(long noticed) {
    if (limit.maxQueued() == 0
        || limit.permits() < Math.max(TrafficLimit.ADVISED.permits(), world.shape.processes)) {
      return;
    }
    List<TrafficCall> healthy =
        world.plannedCalls().stream()
            .filter(call -> call.start >= noticed && !Incident.hangs(call.arrival))
            .toList();
    long failed = healthy.stream().filter(TrafficCall::isRejected).count();
    // Let half of the calls fail, instead of a fifth, if there are fewer than two permits per
    // process. A process then often has to wait for one of its own slow loads.
    int oneIn = limit.permits() >= 2 * world.shape.processes ? 5 : 2;
    if (oneIn * failed > healthy.size()) {
      world.reportViolation(
          Invariant.I46, failed + " of " + healthy.size() + " healthy keys failed");
    }
  }

  private long count(Predicate<TrafficCall> test) {
    return history.calls.stream().filter(test).count();
  }

  private static String millis(long nanos) {
    return nanos / 1_000_000L + " ms";
  }
}
