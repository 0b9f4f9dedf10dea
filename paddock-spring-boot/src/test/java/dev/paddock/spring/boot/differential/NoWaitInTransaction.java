/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Application.Limit;
import java.time.Duration;

/** Checks that a transaction never waits for another load, or for another transaction's commit. */
final class NoWaitInTransaction {
  /** How long to watch a call. Added to the runner's own wait, it stays below the hedge delay. */
  private static final Duration LIMIT = Duration.ofMillis(500);

  private NoWaitInTransaction() {}

  /**
   * Records the call as suspect if it is waiting where it must not. A slow machine can cause a
   * false alarm.
   */
  static void watch(History history, Call call) {
    if (call.start != Call.NEVER
        && !call.gotOn()
        && history.application.limit() != Limit.LOAD_LIMIT
        && (OwnLoadInTransaction.appliesTo(history, call) || meetsAnotherCommit(history, call))
        && !Waits.within(LIMIT, call::gotOn)) {
      history.suspectWaits.add("wait in a transaction: " + call + " did not run its own method");
    }
  }

  /**
   * Whether the call's transaction has a deferred put, while the only unfinished load of the call's
   * key is waiting for another transaction to commit.
   */
  static boolean meetsAnotherCommit(History history, Call call) {
    if (!history.withPaddock || !history.application.healthy() || !history.missed(call)) {
      return false;
    }
    return history.calls.stream()
            .filter(own -> own.sharesTransactionWith(call))
            .anyMatch(own -> holdsPut(history, own, call.start))
        && history
            .touching(call.action)
            .filter(other -> !other.sharesTransactionWith(call))
            .anyMatch(other -> holdsPut(history, other, call.start))
        && history
            .touching(call.action)
            .noneMatch(other -> other.start < call.start && call.start < other.end);
  }

  private static boolean holdsPut(History history, Call load, long time) {
    Ordering order = new Ordering(history);
    return load.loaded()
        && load.end < time
        && time < order.earliest(load)
        && order.deferred(load)
        && history.modes.wasOnFor(load);
  }
}
