/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.TrafficHistory.SLACK;

import dev.paddock.simulation.TrafficCall.Ending;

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
      if (load.ending == Ending.VALUE
          && history.isFaultFree(load.released)
          && !load.stored
          && !key.isInvalidated(load, load.released + SLACK)
          && !mayBeUndone(load)) {
        world.violate(Invariant.I27, "the value of " + load + " was not stored");
      }
    }
  }

  /**
   * Returns whether an invalidated load may have deleted this value while undoing its own write.
   */
  private boolean mayBeUndone(TrafficCall load) {
    return world.shape.tenants
        && key.otherLoads(load, load.released - SLACK, load.released + SLACK)
            .anyMatch(other -> key.isInvalidated(other, load.released));
  }

  /** Checks that a caller does not wait just after a veto or repeated failures in its process. */
  private void checkBypass(TrafficCall call) {
    TrafficCall before = null;
    TrafficCall cause = null;
    long since = 0;
    long began = 0;
    for (TrafficCall load : key.loads()) {
      if (load.released >= call.missed + SLACK) {
        break;
      }
      if (load.ending == Ending.VALUE) {
        before = null;
        cause = null;
        since = load.released + SLACK;
      } else if (load.sharesProcess(call)
          && load.yieldedNoValue()
          && load.released > since
          && load.released < call.missed) {
        boolean again =
            before != null
                && isSoonAfter(before, load.loadStart)
                && load.loadNanos() < 5 * before.loadNanos()
                && load.released == load.loadEnd;
        cause = again || load.ending == Ending.UNSTORED ? load : null;
        began = before == null || load.ending == Ending.UNSTORED ? load.released : before.released;
        before = load;
      }
    }
    if (cause != null
        && isSoonAfter(cause, call.missed)
        && !hasFoundValue(call, began)
        && !sharing.mayBeOverloaded(call, call.missed + SLACK)
        && !sharing.mayBeOverloaded(call, call.missed)) {
      world.violate(Invariant.I27, call + " waited just after the load of " + cause);
    }
  }

  /** Returns whether the call's process may have seen a cached value, which ends its bypass. */
  private boolean hasFoundValue(TrafficCall call, long since) {
    return key.calls().stream()
        .filter(other -> !other.ranLoad() && other.answer != null)
        .filter(other -> other.answered >= since && other.answered <= call.missed + SLACK)
        .anyMatch(other -> other.sharesProcess(call) || maySignalTo(other, call));
  }

  /** Returns whether {@code finder}, on finding a value, may have woken {@code call}'s process. */
  private boolean maySignalTo(TrafficCall finder, TrafficCall call) {
    return world.shape.tenants
        && finder.missed != TrafficCall.NEVER
        && finder.answer instanceof String
        && key.calls().stream()
            .filter(call::sharesProcess)
            .anyMatch(
                near ->
                    near.missed <= finder.answered + SLACK && near.waitEnd() >= finder.answered);
  }

  private static boolean isSoonAfter(TrafficCall load, long time) {
    return load.released <= time && time < load.released + 2 * load.loadNanos() - SLACK;
  }
}
