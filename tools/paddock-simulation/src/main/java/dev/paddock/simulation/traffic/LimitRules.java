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
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the load limit in the {@code permits} world.
 *
 * <p>As a duration, a <i>timeout</i> is the source's query timeout, but at least 1 s.
 *
 * <ul>
 *   <li>I19: No more loads run than the limit allows, until the first Redis fault and again after
 *       recovery.
 *   <li>I44: While a process's own loads keep timing out, its calls wait for a queued load for only
 *       one timeout. A call can do so twice: for another caller's load, and then for its own.
 *   <li>I45: A call fails for lack of a permit only at {@code max-wait}, if the queue is full, or
 *       if its process has had repeated timeouts, in at least one of 20 loads. This last reason
 *       expires three timeouts after the latest timed-out load, or after ten if the process has not
 *       loaded a value since.
 *   <li>I46: Unless the queue is full, a call waits for at least one timeout if its key has not
 *       timed out in its process.
 * </ul>
 *
 * <p>If several caches share the limit, I44 and I45 count each cache's timeouts separately. Those
 * of the other caches end a wait after three timeouts instead of one.
 *
 * <p>I44 and I46 apply to an {@link Incident}. No rule says how soon a process gets to load, or how
 * many calls succeed; {@link TypicalBounds} covers those.
 */
final class LimitRules {
  /** How many timeouts a call waits if only the other caches on its limit keep timing out. */
  private static final int SHARED_WAIT_TIMEOUTS = 3;

  /** The longest time between two polls of another process's load, including jitter. */
  private static final long POLL_NANOS = SECOND * 5 / 4 + TOLERANCE_NANOS;

  /** The longest time between two checks of the callers of a process's own queued load. */
  private static final long QUEUE_CHECK_NANOS = SECOND / 10 + TOLERANCE_NANOS;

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
  private final long timeoutNanos;

  LimitRules(TrafficWorld world, TrafficLimit limit) {
    this.world = world;
    this.history = world.history;
    this.limit = limit;
    this.incident = world.shape.incident;
    this.loads = history.calls.stream().filter(TrafficCall::ranLoad).toList();
    this.timeoutNanos = timeoutNanos(world);
  }

  /** Returns the source's query timeout. Paddock rounds a shorter one up to a second. */
  static long timeoutNanos(TrafficWorld world) {
    return Math.max(SECOND, world.shape.timeoutMillis * 1_000_000L);
  }

  void check() {
    loads.stream()
        .filter(load -> history.isFaultFree(load.loadStart))
        .forEach(this::checkConcurrentLoads);
    history.calls.stream().filter(TrafficCall::isRejected).forEach(this::checkRejected);
    if (incident != null) {
      for (TrafficCall call : world.plannedCalls()) {
        checkLeavesQueue(call, load -> sharesCache(load, call), timeoutNanos);
        checkLeavesQueue(call, call::sharesProcess, SHARED_WAIT_TIMEOUTS * timeoutNanos);
        if (call.isRejected()) {
          checkHealthyKeyWaited(call);
        }
      }
      new TypicalBounds(world, limit, incident).check();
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

  /**
   * Checks that a call leaves the queue while the selected loads keep timing out (I44). The check
   * starts at the call's miss, and again whenever a load fails, because that can make the rule
   * apply.
   */
  private void checkLeavesQueue(TrafficCall call, Predicate<TrafficCall> selected, long waitNanos) {
    long[] starts =
        LongStream.concat(
                LongStream.of(call.missedAt),
                loads.stream().filter(TrafficCall::hasFailed).mapToLong(load -> load.loadEnd))
            .filter(call::waitsAt)
            .toArray();
    for (long from : starts) {
      long firstWaitEnd = Math.max(from, call.missedAt + waitNanos) + POLL_NANOS;
      long deadline = firstWaitEnd + waitNanos + QUEUE_CHECK_NANOS;
      if (call.waitEnd() > deadline
          && staysQueued(call, from, deadline)
          && knowsOfOutage(selected, from, deadline)) {
        world.reportViolation(
            Invariant.I44,
            call + " was queued from " + millis(from) + " until after " + millis(deadline));
      }
    }
  }

  /**
   * Returns whether a waiting call had only a queued load to wait for. A lease that has just been
   * granted does not count, because it looks like a running load until its holder marks it as
   * queued.
   */
  private boolean staysQueued(TrafficCall call, long from, long to) {
    String key = call.arrival.key();
    return loads.stream()
            .noneMatch(load -> load.runsWithin(from, to) && load.arrival.key().equals(key))
        && !history.wasLeaseGranted(key, from + TOLERANCE_NANOS, to);
  }

  /**
   * Returns whether the selected loads show an outage throughout the interval. This requires
   * consecutive timed-out loads with no long pause between them. They must have lasted two timeouts
   * in total before the interval began.
   */
  private boolean knowsOfOutage(Predicate<TrafficCall> selected, long from, long to) {
    List<TrafficCall> ended = loadsEndedBy(to, selected);
    long timedOutNanos = 0;
    long next = to;
    for (int i = ended.size() - 1; i >= 0; i--) {
      TrafficCall load = ended.get(i);
      if (load.loadStatus != LoadStatus.TIMED_OUT
          || next - load.loadEnd > IDLE_TIMEOUTS * timeoutNanos - TOLERANCE_NANOS) {
        break;
      }
      timedOutNanos += load.loadEnd <= from ? load.loadNanos() : 0;
      next = load.loadEnd;
    }
    return timedOutNanos >= 2 * timeoutNanos;
  }

  private List<TrafficCall> loadsEndedBy(long time, Predicate<TrafficCall> selected) {
    return loads.stream()
        .filter(load -> selected.test(load) && load.loadEnd <= time)
        .sorted(Comparator.comparingLong(load -> load.loadEnd))
        .toList();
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
        <= count(other ->
            sharesCache(other, call)
                && !other.equals(call)
                && other.missedAt <= now
                && Math.max(other.missedAt, other.waitEnd())
                        + (other.awaitedResult() ? TOLERANCE_NANOS : QUEUE_CHECK_NANOS)
                    >= now);
  }

  private boolean sharesCache(TrafficCall one, TrafficCall other) {
    return one.sharesProcess(other)
        && limit.cacheOf(one.arrival.key()) == limit.cacheOf(other.arrival.key());
  }

  private boolean waitedThroughOtherCachesTimeouts(TrafficCall call) {
    return call.answeredAt - call.missedAt >= SHARED_WAIT_TIMEOUTS * timeoutNanos - TOLERANCE_NANOS
        && keepsTimingOut(call, call::sharesProcess);
  }

  /** Returns whether, at the call's end, the selected loads had timed out often and recently. */
  private boolean keepsTimingOut(TrafficCall call, Predicate<TrafficCall> selected) {
    // A load that ended in the same nanosecond may have come before or after the rejection.
    return keepsTimingOut(call.answeredAt, selected)
        || keepsTimingOut(call.answeredAt - 1, selected);
  }

  private boolean keepsTimingOut(long time, Predicate<TrafficCall> selected) {
    List<TrafficCall> own = loadsEndedBy(time, selected);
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
    long since = time - own.get(timeouts[last]).loadEnd;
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

  /** Checks that a rejected call has waited for a timeout, unless its own key is slow (I46). */
  private void checkHealthyKeyWaited(TrafficCall call) {
    long waited = call.answeredAt - call.missedAt;
    boolean keyHasTimedOut =
        history.forKey(call.arrival.key()).loads().stream()
            .filter(load -> load.sharesProcess(call) && load.loadEnd <= call.answeredAt)
            .anyMatch(load -> load.loadStatus == LoadStatus.TIMED_OUT);
    if (waited < timeoutNanos - TOLERANCE_NANOS
        && !keyHasTimedOut
        && !mayHaveFoundQueueFull(call)) {
      world.reportViolation(
          Invariant.I46, call + " for a healthy key failed after " + millis(waited));
    }
  }

  private long count(Predicate<TrafficCall> test) {
    return history.calls.stream().filter(test).count();
  }

  static String millis(long nanos) {
    return nanos / 1_000_000L + " ms";
  }
}
