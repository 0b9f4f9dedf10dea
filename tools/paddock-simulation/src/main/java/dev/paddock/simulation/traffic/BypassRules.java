/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.TOLERANCE_NANOS;

import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Scheduler;

/** Checks that callers bypass the wait when they should, and that their values are stored (I27). */
final class BypassRules {
  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficHistory.KeyHistory key;
  private final SharingRules sharing;

  BypassRules(TrafficWorld world, TrafficHistory.KeyHistory key) {
    this.world = world;
    this.history = world.history;
    this.key = key;
    this.sharing = new SharingRules(world, key);
  }

  void check() {
    for (TrafficCall call : key.calls()) {
      if (world.waitsOnlyForLoads(call)) {
        checkBypass(call);
      }
    }
    for (TrafficCall load : key.loads()) {
      if (load.loadStatus == LoadStatus.VALUE
          && history.isFaultFree(load.releasedAt)
          && !load.stored
          && !load.discarded
          && !key.mayBeInvalidated(load, load.releasedAt + TOLERANCE_NANOS)
          && !mayBeDeletedByInvalidatedLoad(load)) {
        world.reportViolation(Invariant.I27, "the value of " + load + " was not stored");
      }
    }
  }

  /** Returns whether another, invalidated load may have deleted the value to undo its write. */
  private boolean mayBeDeletedByInvalidatedLoad(TrafficCall load) {
    return world.shape.hasTenants
        && key.otherLoads(
                load, load.releasedAt - TOLERANCE_NANOS, load.releasedAt + TOLERANCE_NANOS)
            .anyMatch(other -> key.mayBeInvalidated(other, load.releasedAt));
  }

  /**
   * Checks that a caller does not wait just after an uncacheable result or repeated failures in its
   * process.
   */
  private void checkBypass(TrafficCall call) {
    TrafficCall before = null;
    TrafficCall cause = null;
    long since = 0;
    long began = 0;
    for (TrafficCall load : key.loads()) {
      if (load.releasedAt >= call.missedAt + TOLERANCE_NANOS) {
        break;
      }
      if (load.loadStatus == LoadStatus.VALUE) {
        before = null;
        cause = null;
        since = load.releasedAt + TOLERANCE_NANOS;
      } else if (load.sharesProcess(call)
          && load.yieldedNoValue()
          && load.releasedAt > since
          && load.releasedAt < call.missedAt) {
        boolean again =
            before != null
                && isSoonAfter(before, load.loadStart)
                && load.loadNanos() < 5 * before.loadNanos()
                && load.releasedAt == load.loadEnd;
        cause = again || load.loadStatus == LoadStatus.UNSTORED ? load : null;
        began =
            before == null || load.loadStatus == LoadStatus.UNSTORED
                ? load.releasedAt
                : before.releasedAt;
        before = load;
      }
    }
    if (cause != null
        && isSoonAfter(cause, call.missedAt)
        && !mayHaveFoundValue(call, began)
        && !sharing.mayBeOverloaded(call, call.missedAt + TOLERANCE_NANOS)
        && !sharing.mayBeOverloaded(call, call.missedAt)) {
      world.reportViolation(Invariant.I27, call + " waited just after the load of " + cause);
    }
  }

  /** Returns whether the call's process may have found a cached value, which ends the bypass. */
  private boolean mayHaveFoundValue(TrafficCall call, long since) {
    return key.calls().stream()
        .filter(other -> !other.ranLoad() && other.answer != null)
        .filter(other ->
            other.answeredAt >= since && other.answeredAt <= call.missedAt + TOLERANCE_NANOS)
        .anyMatch(other -> other.sharesProcess(call) || mayHaveWoken(other, call));
  }

  /** Returns whether {@code finder} found a value while {@code call}'s process had a waiter. */
  private boolean mayHaveWoken(TrafficCall finder, TrafficCall call) {
    return world.shape.hasTenants
        && finder.missedAt != Scheduler.NEVER
        && finder.answer instanceof String
        && key.calls().stream()
            .filter(call::sharesProcess)
            .anyMatch(near ->
                near.missedAt <= finder.answeredAt + TOLERANCE_NANOS
                    && near.waitEnd() >= finder.answeredAt);
  }

  private static boolean isSoonAfter(TrafficCall load, long time) {
    return load.releasedAt <= time
        && time < load.releasedAt + 2 * load.loadNanos() - TOLERANCE_NANOS;
  }
}
