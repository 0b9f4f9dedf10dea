/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.TOLERANCE_NANOS;
import static dev.paddock.simulation.world.Scheduler.NEVER;
import static java.util.Objects.requireNonNull;

import dev.paddock.simulation.claims.Transaction;
import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import dev.paddock.simulation.world.Invariant;

/**
 * Checks the read-write transactions on one key, until the first Redis fault and again after
 * recovery.
 *
 * <ul>
 *   <li>I38: A transaction that misses runs its own method immediately.
 *   <li>I39: After its put, an evicting transaction neither reads nor leaves behind the value of a
 *       load that ended earlier. The same holds if Redis reported another client's DEL when the
 *       transaction's load began. The value of any other transaction replaces that of each load
 *       that both began earlier and ended earlier.
 *   <li>I40: A rollback removes the value that its transaction loaded.
 *   <li>I41: No caller that has missed gets the value that a transaction loaded. There is one
 *       exception. The commit of an evicting transaction revokes the key's leases, which also
 *       clears a value's unconfirmed mark, so waiters can then get that value.
 * </ul>
 */
final class UpdateRules {
  private final TrafficWorld world;
  private final TrafficHistory history;
  private final TrafficHistory.KeyHistory key;

  UpdateRules(TrafficWorld world, String key) {
    this.world = world;
    this.history = world.history;
    this.key = history.forKey(key);
  }

  void check() {
    for (TrafficCall call : key.calls()) {
      if (call.missedAt != NEVER && call.awaitedResult()) {
        if (call.mayWrite()) {
          checkOwnLoad(call);
        }
        checkNotShared(call);
      }
      if (call.loadStatus == LoadStatus.VALUE && call.mayWrite()) {
        checkReadsAfter(call);
      }
      checkCachedAfterTransaction(call);
    }
  }

  /** Returns whether the transaction evicted the key, or got its lease right after a plain DEL. */
  private boolean isKnownWriter(TrafficCall load) {
    return load.hasEvicted() || load.followsDelete;
  }

  private void checkOwnLoad(TrafficCall call) {
    if (!call.ranLoad()) {
      world.reportViolation(Invariant.I38, call + " got " + call.answer + " from another load");
    } else if (call.loadStart - call.missedAt > TOLERANCE_NANOS
        && history.isFaultFree(call.loadStart)) {
      world.reportViolation(Invariant.I38, call + " waited before its own load");
    }
  }

  private void checkNotShared(TrafficCall call) {
    TrafficCall from = call.ranLoad() ? null : history.loadOf(call.answer);
    if (from != null
        && from.mayWrite()
        && history.isFaultFree(call.answeredAt)
        && !key.isRevoked(from.releasedAt, call.answeredAt)) {
      world.reportViolation(
          Invariant.I41, call + " missed, and got the value of the transaction " + from);
    }
  }

  private void checkReadsAfter(TrafficCall own) {
    for (TrafficCall call : key.calls()) {
      TrafficCall from = history.loadOf(call.answer);
      if (own.transaction == call.transaction
          && call.start >= own.releasedAt
          && history.isFaultFree(call.answeredAt)
          && from != null
          && mustBeReplacedBy(from, own)) {
        world.reportViolation(Invariant.I39, call + " read " + call.answer + " after its own load");
      }
    }
  }

  /** Returns whether the put of {@code own} must replace the value that {@code other} loaded. */
  private boolean mustBeReplacedBy(TrafficCall other, TrafficCall own) {
    return other.transaction != own.transaction
        && other.releasedAt < own.releasedAt - TOLERANCE_NANOS
        && (isKnownWriter(own) || loadedAfter(own, other));
  }

  private boolean loadedAfter(TrafficCall own, TrafficCall other) {
    return other.loadStart < own.missedAt - TOLERANCE_NANOS
        && !key.isRevoked(own.missedAt, own.releasedAt + TOLERANCE_NANOS);
  }

  private void checkCachedAfterTransaction(TrafficCall own) {
    TrafficCall cached = history.loadOf(own.cachedAfterTransaction);
    if (cached == null) {
      return;
    }
    Transaction transaction = requireNonNull(own.transaction);
    if (!history.isFaultFree(transaction.endedAt + TOLERANCE_NANOS)) {
      return;
    }
    if (!transaction.behavior.commits() && cached.equals(own)) {
      world.reportViolation(Invariant.I40, "the value of " + own + " outlasted its rollback");
    } else if (own.loadStatus == LoadStatus.VALUE && mustBeReplacedBy(cached, own)) {
      world.reportViolation(
          Invariant.I39, "the value of " + cached + " outlasted the put of " + own);
    }
  }
}
