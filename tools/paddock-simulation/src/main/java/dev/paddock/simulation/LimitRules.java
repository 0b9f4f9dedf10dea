/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.TrafficHistory.SECOND;
import static dev.paddock.simulation.TrafficHistory.SLACK;

import dev.paddock.TooManyLoadsException;
import dev.paddock.simulation.TrafficCall.Ending;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What a load limit gives the source (I19), and what it may cost the callers (I44 to I46). */
final class LimitRules {
  private static final int LONGEST_CALL_TIMEOUTS = 5;
  private static final int IN_PROGRESS_TIMEOUTS = 3;

  /** How much longer a call waits if only other caches on its limit have timed out. */
  private static final int SHARED_EXTRA_TIMEOUTS = 2;

  /** Timeouts are rare if fewer than one in so many loads of a process has one. */
  private static final int RARE_LOADS = 20;

  /** How long a process may turn calls away after its last timeout, once it has loaded a value. */
  private static final int RECOVERY_TIMEOUTS = 3;

  /** The same for a process that has not. */
  private static final int SILENT_TIMEOUTS = 10;

  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficLimit limit;
  private final @Nullable Incident incident;
  private final List<TrafficCall> loads;

  /** The source's timeout. Waiters in other processes poll, so less than a second counts as one. */
  private final long timeout;

  /** How long the processes may take to notice timeouts. Each needs a permit for its own loads. */
  private final long noticeNanos;

  LimitRules(TrafficWorld world, TrafficLimit limit) {
    this.world = world;
    this.history = world.history;
    this.limit = limit;
    this.incident = world.shape.incident;
    this.loads = history.calls.stream().filter(TrafficCall::loads).toList();
    this.timeout = Math.max(SECOND, world.shape.timeoutMillis * 1_000_000L);
    long round = Math.max(timeout, timeout * world.shape.processes / limit.permits());
    this.noticeNanos = 2 * timeout + 3 * round;
  }

  void check() {
    loads.stream().filter(load -> history.isCalm(load.loadStart)).forEach(this::checkRunning);
    history.calls.stream().filter(TrafficCall::isTurnedAway).forEach(this::checkTurnedAway);
    if (incident != null && incident.stallMillis() > 0) {
      checkOutage(world.source.stalledFrom + noticeNanos, world.source.stalledUntil);
    }
    if (incident != null && incident.hasSlowKeys() && !world.planned().isEmpty()) {
      checkHealthyKeys(world.planned().get(0).start + noticeNanos);
    }
  }

  private void checkRunning(TrafficCall load) {
    List<TrafficCall> running =
        loads.stream()
            .filter(other -> other.loadStart <= load.loadStart && load.loadStart < other.loadEnd)
            .toList();
    if (running.size() > limit.permits()) {
      world.violate(Invariant.I19, "the limit is " + limit.permits() + ", but " + running + " ran");
    }
  }

  /** Without Paddock, each call would end after one timeout. */
  private void checkOutage(long noticed, long end) {
    long extra = limit.caches() > 1 ? SHARED_EXTRA_TIMEOUTS * timeout : 0;
    // A call may queue twice: for another caller's load, and then for its own.
    long longest = LONGEST_CALL_TIMEOUTS * timeout + 2 * extra;
    for (TrafficCall call : history.calls) {
      long now = call.start;
      if (Math.min(call.answered, end) > Math.max(noticed, now + longest)) {
        world.violate(Invariant.I44, call + " took " + millis(call.answered - now));
      } else if (noticed <= now && now < end) {
        long inProgress = history.inProgressAt(now);
        long since = now - IN_PROGRESS_TIMEOUTS * timeout - extra;
        if (inProgress > count(other -> since < other.start && other.start <= now)) {
          world.violate(Invariant.I44, inProgress + " calls were in progress at " + millis(now));
        }
      }
    }
  }

  private void checkTurnedAway(TrafficCall call) {
    long now = call.answered;
    if (now - call.missed < TrafficWorld.MAX_WAIT.toNanos() - SLACK
        && !mayHaveFoundQueueFull(call)
        && !keepsTimingOut(call, load -> sharesCache(load, call))
        && !hasOutlastedOtherCaches(call)
        && !mayShareOverload(call)) {
      world.violate(
          Invariant.I45, call + " failed after " + millis(now - call.missed) + ": " + call.answer);
    }
  }

  /** The waiters of an overloaded key fail with its load, with or without a limit (I28). */
  private boolean mayShareOverload(TrafficCall call) {
    SharingRules sharing = new SharingRules(world, history.of(call.arrival.key()));
    return !(call.answer instanceof TooManyLoadsException)
        && (sharing.mayBeOverloaded(call, call.answered)
            || sharing.mayBeOverloaded(call, call.answered - 1));
  }

  /**
   * Each queued load has a caller. One that leaves is noticed within a tenth of a second, counted
   * from its miss if it has left during its read.
   */
  private boolean mayHaveFoundQueueFull(TrafficCall call) {
    long now = call.answered;
    return limit.maxQueued()
        <= count(
            other ->
                sharesCache(other, call)
                    && !other.equals(call)
                    && other.missed <= now
                    && Math.max(other.missed, other.waitEnd())
                            + (other.stayed() ? SLACK : SECOND / 10 + SLACK)
                        >= now);
  }

  private boolean sharesCache(TrafficCall one, TrafficCall other) {
    return one.isNear(other)
        && limit.cacheOf(one.arrival.key()) == limit.cacheOf(other.arrival.key());
  }

  private boolean hasOutlastedOtherCaches(TrafficCall call) {
    return call.answered - call.missed >= (1 + SHARED_EXTRA_TIMEOUTS) * timeout - SLACK
        && keepsTimingOut(call, call::isNear);
  }

  /** Returns whether the selected loads had a recent timeout that was not a rare one. */
  private boolean keepsTimingOut(TrafficCall call, Predicate<TrafficCall> selected) {
    List<TrafficCall> own =
        loads.stream()
            .filter(load -> selected.test(load) && load.loadEnd <= call.answered)
            .sorted(Comparator.comparingLong(load -> load.loadEnd))
            .toList();
    int[] timeouts =
        IntStream.range(0, own.size()).filter(i -> own.get(i).ending == Ending.TIMED_OUT).toArray();
    int last = timeouts.length - 1;
    if (last < 1 || isRare(own, timeouts)) {
      return false;
    }
    boolean recovered =
        own.stream().skip(timeouts[last]).anyMatch(load -> load.ending == Ending.VALUE);
    long since = call.answered - own.get(timeouts[last]).loadEnd;
    return since <= (recovered ? RECOVERY_TIMEOUTS : SILENT_TIMEOUTS) * timeout + SLACK;
  }

  /** Whether the last timeout follows a long pause, or the last four are far apart on average. */
  private boolean isRare(List<TrafficCall> own, int[] timeouts) {
    int last = timeouts.length - 1;
    long pause = own.get(timeouts[last]).loadEnd - own.get(timeouts[last - 1]).loadEnd;
    return pause > SILENT_TIMEOUTS * timeout + SLACK
        || IntStream.rangeClosed(1, Math.min(3, last))
            .allMatch(back -> timeouts[last] - timeouts[last - back] > back * RARE_LOADS);
  }

  /**
   * A healthy key needs a queue to wait in, and a permit that comes to its process in time. With
   * very few permits, the slow keys are still having their first timeouts when the run ends.
   */
  private void checkHealthyKeys(long noticed) {
    if (limit.maxQueued() == 0
        || limit.permits() < Math.max(TrafficLimit.ADVISED.permits(), world.shape.processes)) {
      return;
    }
    List<TrafficCall> healthy =
        world.planned().stream()
            .filter(call -> call.start >= noticed && !Incident.hangs(call.arrival))
            .toList();
    long failed = healthy.stream().filter(TrafficCall::isTurnedAway).count();
    // With a single permit, a process often has to wait for a slow load of its own.
    int oneIn = limit.permits() >= 2 * world.shape.processes ? 5 : 2;
    if (oneIn * failed > healthy.size()) {
      world.violate(Invariant.I46, failed + " of " + healthy.size() + " healthy keys failed");
    }
  }

  private long count(Predicate<TrafficCall> test) {
    return history.calls.stream().filter(test).count();
  }

  private static String millis(long nanos) {
    return nanos / 1_000_000L + " ms";
  }
}
