/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.TrafficHistory.SECOND;
import static dev.paddock.simulation.TrafficHistory.SLACK;

import dev.paddock.simulation.TrafficCall.Ending;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * When the callers of one key wait, and when they load (I10, I26, I29). Nothing shows which load a
 * caller waits for, so each check allows for any that was running.
 */
final class WaitingRules {
  private static final long BRIEF_COMMIT_WAIT = 20_000_000L;

  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficHistory.OfKey key;
  private final Map<TrafficCall, Long> bypassEnds = new HashMap<>();

  WaitingRules(TrafficWorld world, TrafficHistory.OfKey key) {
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
      if (!history.isCalm(load.loadStart)) {
        checkRejoined(load);
      } else if (!mayHaveQueuedBeside(load)) {
        checkNeeded(load);
      }
    }
  }

  /** Follows a wait from the loads that run at its start to those that run when they have ended. */
  private void checkWait(TrafficCall call) {
    int failures = 0;
    int lost = 0;
    long from = call.missed;
    while (call.waitEnd() > from + SLACK) {
      List<TrafficCall> awaited = key.others(call, from, from + SLACK).toList();
      if (awaited.isEmpty()) {
        world.violate(
            Invariant.I26, call + " waited at " + millis(from) + " although nobody loaded");
        return;
      }
      if (lost >= 2 && call.waitEnd() > from + 2 * SLACK && !world.shape.tenants) {
        if (key.others(call, from, from + 2 * SLACK).noneMatch(call::isNear)) {
          world.violate(Invariant.I26, call + " waited for other processes after two lost loads");
        }
      }
      long before = from + SLACK;
      TrafficCall last = awaited.get(awaited.size() - 1);
      from = last.released;
      if (call.waitEnd() <= from + SLACK) {
        return;
      }
      boolean signalled = maySignal(call, awaited, from);
      if (signalled) {
        // After another tenant's signal, a caller claims the key again and counts afresh.
        failures = 0;
      }
      if (key.others(call, from - 1, from - 1)
          .anyMatch(load -> load.isNear(call) && load.loadStart > before)) {
        // It may share a later load of its own process.
        continue;
      }
      if (signalled || awaited.stream().anyMatch(this::isLost)) {
        lost += awaited.stream().anyMatch(load -> load.hasFailed() || mayBeHedged(load)) ? 0 : 1;
      } else if (awaited.stream().noneMatch(TrafficCall::hasFailed)) {
        if (!hasUnconfirmedHedge(last)) {
          world.violate(Invariant.I26, call + " still waited after the results of " + awaited);
        }
      } else if (!isHedgedAsItEnds(call, last) && !hasLostHedge(last) && ++failures == 2) {
        world.violate(Invariant.I26, call + " still waited after a second failure: " + awaited);
      }
    }
  }

  /** A tenant signals after its load, and also if it gets the lease and then finds its value. */
  private boolean maySignal(TrafficCall call, List<TrafficCall> awaited, long end) {
    return world.shape.tenants
        && (awaited.stream().anyMatch(this::isLost)
            || key.calls().stream()
                .filter(other -> !other.isOfTenant(call) && !other.loads() && other.stayed())
                .anyMatch(other -> other.waitsAt(end) && other.answered <= end + SLACK));
  }

  /** Waiters that are turning to a hedge in their process do not hear how the overdue load ends. */
  private boolean isHedgedAsItEnds(TrafficCall call, TrafficCall load) {
    return key.others(call, load.released - SLACK, load.released + SLACK)
        .filter(hedge -> hedge.isNear(call) && hedge.loadStart >= load.released - SLACK)
        .anyMatch(hedge -> mayHedge(hedge, load));
  }

  /** Waiters that have turned to a hedge hear of its end, and not of the overdue load's. */
  private boolean hasLostHedge(TrafficCall load) {
    return key.others(load, load.released - SLACK, load.released)
        .anyMatch(hedge -> mayHedge(hedge, load) && isLost(hedge));
  }

  /** The load that confirms a hedge's value invalidates the overdue one, and takes its waiters. */
  private boolean hasUnconfirmedHedge(TrafficCall load) {
    return key.others(load, load.loadStart, load.released)
        .anyMatch(
            hedge -> hedge.unconfirmed && hedge.released <= load.released && mayHedge(hedge, load));
  }

  /** Waiters do not count a load that they leave because it is overdue. */
  private boolean mayBeHedged(TrafficCall load) {
    return world.shape.transactions || load.loadNanos() >= SECOND - SLACK;
  }

  /** Whether a load may end without a value, a veto or a failure for its waiters. */
  private boolean isLost(TrafficCall load) {
    return load.ending == Ending.LEFT
        || load.unconfirmed
        || key.isInvalidated(load, load.released + SLACK)
        // A signal lasts a millisecond, after which another tenant may get the lease.
        || (world.shape.tenants && load.ending == Ending.VALUE);
  }

  /** A load that has a waiter is hedged once it is overdue. */
  private void checkHedged(TrafficCall call) {
    List<TrafficCall> running = key.others(call, call.missed, call.missed + SLACK).toList();
    if (running.size() == 1) {
      TrafficCall load = running.get(0);
      long due = Math.max(call.missed, load.loadStart + longestPatience(world, load.loadStart));
      if (call.waitEnd() > due + SLACK
          && load.loadEnd > due + SLACK
          && key.others(load, load.loadStart - SLACK, due + SLACK).findAny().isEmpty()) {
        world.violate(Invariant.I29, "the overdue load of " + load + " was not hedged for " + call);
      }
    }
  }

  /** The most time after which a load that starts then is hedged for the first time. */
  private static long longestPatience(TrafficWorld world, long time) {
    long longest = world.shape.medianMillis * 1_000_000L;
    for (TrafficCall load : world.history.calls) {
      longest = load.loadEnd <= time ? Math.max(longest, load.loadNanos()) : longest;
    }
    return Math.max(world.isWarm ? SECOND : 5 * SECOND, 3 * (longest + SLACK)) + SECOND / 10;
  }

  /**
   * Whether a load may be overdue. A caller with a connection may hedge one without much sooner.
   */
  static boolean mayHedge(TrafficCall hedge, TrafficCall load) {
    return hedge.loadStart - load.loadStart >= SECOND - SLACK
        || (hedge.transaction != null && load.transaction == null);
  }

  /** A transaction that holds puts soon stops waiting for a commit, and loads without a hedge. */
  private static boolean mayStopWaitingForCommit(TrafficCall call, TrafficCall load) {
    return call.holdsPuts && load.loadEnd <= call.loadStart;
  }

  /** A load that has queued may have had its reason long before it starts. */
  private boolean mayHaveQueuedBeside(TrafficCall call) {
    return world.shortages.mayHaveHeldUp(call)
        && (key.isWritten(call.leased - SLACK, call.loadStart)
            || key.calls().stream().anyMatch(other -> leavesBefore(other, call.loadStart))
            || key.others(call, 0, call.loadStart)
                .anyMatch(load -> load.isInVain() || isLost(load) || mayBeHedged(load)));
  }

  /** A queued load is lost with its last caller. */
  private static boolean leavesBefore(TrafficCall call, long time) {
    return (call.isTurnedAway() || !call.stayed()) && call.waitEnd() <= time;
  }

  /** A load beside another one, or after its value, needs a reason. */
  private void checkNeeded(TrafficCall call) {
    long now = call.loadStart;
    List<TrafficCall> enough =
        key.others(call, call.missed, now)
            .filter(load -> load.isOfTenant(call) && !key.isInvalidated(load, now))
            .filter(
                load ->
                    load.released > now
                        ? holdsLease(load, now)
                        : load.ending == Ending.VALUE && !load.unconfirmed)
            // A load beside the holder's may get its reply from Redis first.
            .filter(
                load ->
                    load.loadStart < now - SLACK
                        || load.isNear(call)
                        || !followsLostLoads(load, List.of()))
            .toList();
    if (!enough.isEmpty()
        && key.others(call, now - SLACK, now)
            .noneMatch(load -> mayHedge(call, load) || mayStopWaitingForCommit(call, load))
        && !mayBypass(call)
        && !followsLostLoads(call, enough)) {
      world.violate(Invariant.I10, call + " loaded although " + enough.get(0) + " did");
    }
  }

  /** Of two loads, either may have had the lease, which is then free once it has ended. */
  private boolean holdsLease(TrafficCall load, long now) {
    // A load that does not wait may also have overtaken the release of the previous one.
    long from = load.loadStart - (mayBypass(load) || followsLostLoads(load, List.of()) ? SLACK : 0);
    return key.others(load, from, now).allMatch(other -> other.released > now)
        && !mayHaveQueuedBeside(load);
  }

  /** Whether a veto or a second failure was recent, and not followed by a value in this process. */
  private boolean mayBypass(TrafficCall call) {
    long since = 0;
    for (TrafficCall load : key.loads()) {
      if (load.ending == Ending.VALUE && load.isNear(call) && load.released + SLACK < call.missed) {
        since = load.released;
      }
    }
    List<TrafficCall> inVain =
        key.others(call, since - SLACK, call.loadStart)
            .filter(load -> load.isInVain() && load.released <= call.loadStart)
            .toList();
    return inVain.stream()
        .filter(load -> call.loadStart <= bypassEnd(load))
        .anyMatch(
            load ->
                load.ending == Ending.UNSTORED
                    || inVain.stream().anyMatch(other -> areConsecutive(load, other))
                    || isSecondForAWaiter(load, call.loadStart));
  }

  /** A waiter that has not noticed an eviction takes the earlier holder's start for the load's. */
  private long bypassEnd(TrafficCall load) {
    return bypassEnds.computeIfAbsent(
        load,
        any -> {
          long start =
              key.others(load, load.loadStart - 2 * SECOND, load.loadStart)
                  .filter(
                      other ->
                          key.isWritten(
                              other.loadStart - SLACK,
                              Math.min(other.released + SLACK, load.loadStart)))
                  .mapToLong(other -> other.loadStart)
                  .reduce(load.loadStart, Math::min);
          return load.released + 2 * (load.released - start) + 3 * SLACK;
        });
  }

  private boolean areConsecutive(TrafficCall one, TrafficCall other) {
    return !one.equals(other)
        && one.loadStart <= bypassEnd(other)
        && other.loadStart <= bypassEnd(one);
  }

  /** A waiter counts its failures even if an invalidated load has had a value between them. */
  private boolean isSecondForAWaiter(TrafficCall load, long now) {
    return key.calls().stream()
        .filter(waiter -> waiter.waitsAt(load.released))
        .anyMatch(
            waiter ->
                key.others(load, waiter.missed, now)
                    .filter(other -> other.isInVain() && other.released <= now)
                    .anyMatch(other -> waiter.waitsAt(other.released)));
  }

  /** Whether a caller in its process has waited for two lost loads, and they share this one. */
  private boolean followsLostLoads(TrafficCall call, List<TrafficCall> beside) {
    long now = call.loadStart;
    boolean shares =
        world.shape.tenants
            || beside.stream().noneMatch(load -> load.isNear(call) && load.loadStart > now - SLACK);
    return shares
        && key.calls().stream()
            .filter(waiter -> waiter.isNear(call) && waiter.missed <= now)
            .filter(waiter -> waiter.waitEnd() >= now - SLACK)
            .anyMatch(
                waiter ->
                    key.others(waiter, waiter.start, now)
                            .filter(load -> load.ending != Ending.VALUE || isLost(load))
                            .count()
                        >= 2);
  }

  /** Once Redis answers again, a waiter asks it before it hedges a load of its own process. */
  private void checkRejoined(TrafficCall call) {
    long now = call.loadStart;
    // The circuit breaker closes within a second and one timeout.
    long answering = history.faultsEnd + SECOND + world.settings.commandTimeout.toNanos();
    if (!call.asked
        && !world.shortages.mayHaveHeldUp(call)
        && call.reading
        && now > answering
        && !world.shape.tenants
        && key.others(call, now, now).anyMatch(call::isNear)
        && key.others(call, now, now).noneMatch(load -> mayStopWaitingForCommit(call, load))
        && key.others(call, call.missed, now).allMatch(load -> load.released > now)) {
      world.violate(Invariant.I29, call + " hedged a load without asking Redis");
    }
  }

  /** A transaction that holds puts waits only briefly for another's commit. */
  static void checkCommitWaits(TrafficWorld world) {
    for (TrafficCall call : world.history.calls) {
      if (call.holdsPuts && world.waitsOnlyForLoads(call)) {
        long waited = commitWait(world, call);
        if (waited > BRIEF_COMMIT_WAIT) {
          world.violate(Invariant.I26, call + " waited for a commit for " + millis(waited));
        }
      }
    }
  }

  /** For how long, at the end of its wait, all loads of its key were only waiting for commits. */
  private static long commitWait(TrafficWorld world, TrafficCall call) {
    long loaded =
        world
            .history
            .of(call.arrival.key())
            .others(call, call.missed, call.waitEnd() - SLACK)
            .mapToLong(load -> load.loadEnd)
            .reduce(call.missed, Math::max);

    return Math.max(0, call.waitEnd() - loaded - SLACK);
  }

  private static String millis(long nanos) {
    return nanos / 1_000_000L + " ms";
  }
}
