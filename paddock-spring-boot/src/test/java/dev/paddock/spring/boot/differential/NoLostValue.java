/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Application.Shape;
import dev.paddock.spring.boot.differential.Application.Transactions;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that a put value stays cached until something may have removed it. So must a loaded value,
 * unless its load overlapped a write to the same key by any tenant. Overlapping loads are no excuse
 * for losing it.
 */
final class NoLostValue implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream().flatMap(call -> check(history, call).stream());
  }

  static Optional<String> check(History history, Call read) {
    Ordering order = new Ordering(history);
    // In a run with faults, the test cannot ask Redis whether a load is an early refresh.
    boolean mayRefresh = history.application.refreshes() && !history.application.healthy();
    boolean missed =
        read.is(Kind.AUDIT) ? read.answer == null : read.loaded() && !read.refreshed && !mayRefresh;
    if (!missed || !read.answered() || read.action.isAbsent() || order.sawError(read)) {
      return Optional.empty();
    }
    if (history.hasOutbox() && !history.application.healthy()) {
      // After a fault, the outbox may repeat any eviction at any time.
      return Optional.empty();
    }
    return history
        .touching(read.action)
        .filter(store -> store.is(Kind.PUT) || isUndisturbedLoad(history, store))
        .filter(store -> order.visible(store, read) && !mayBeRemoved(history, store, read))
        .filter(store -> !OutboxRules.mayRemove(history, store, read))
        .findFirst()
        .map(store ->
            (store.is(Kind.PUT) ? "lost put: " : "unstored load: ")
                + read
                + " missed the value of "
                + store);
  }

  private static boolean mayBeRemoved(History history, Call store, Call read) {
    Ordering order = new Ordering(history);
    return history
        .touching(read.action)
        .filter(other -> other.start < read.end && !other.equals(read) && !other.equals(store))
        .filter(other -> mayRemove(history, other) && !(other.isUndone() && order.deferred(other)))
        .anyMatch(other ->
            (!order.precedes(other, store) && !isOwnEviction(history, other, store))
                || mayRemoveAtEnd(history, other, store, read));
  }

  /**
   * Whether the end of the call's transaction may remove a value that was stored after the call.
   */
  private static boolean mayRemoveAtEnd(History history, Call call, Call store, Call read) {
    Ordering order = new Ordering(history);
    Call end = call.commit;
    if (end == null || read.end < end.start) {
      return false;
    }
    // On a healthy Redis, the end of a transaction waits for its evictions, or the test does.
    if (history.application.healthy() && end.end < order.earliest(store)) {
      return false;
    }
    if (order.isRepeatable(call)) {
      return order.laterStores(call).noneMatch(store::equals);
    }
    // A rollback compares the value before it evicts, unless the transaction has changed the key.
    return isRemovedAtRollback(history, call)
        && (followsOwnWrite(history, call)
            || !history.application.setup().isDirect()
            || order.issued(store) > end.start
            || !history.application.healthy());
  }

  /** Whether the call may remove a value. A failed put or fill may be replayed as an eviction. */
  private static boolean mayRemove(History history, Call call) {
    if (call.is(Kind.EVICT) || call.is(Kind.CLEAR) || call.is(Kind.DELETE)) {
      return true;
    }
    if (isRemovedAtRollback(history, call) || new Receipts(history).mayEvictWhenOvertaken(call)) {
      return true;
    }
    if (call.loaded() && !history.application.setup().isDirect() && meetsWrite(history, call)) {
      // The write revokes this load, which then deletes the value that it has stored. That delete
      // may remove a newer put instead.
      return true;
    }
    return call.stores() && !history.application.healthy() && !new Ordering(history).succeeds(call);
  }

  /** Whether a rollback may evict the load's value. */
  static boolean isRemovedAtRollback(History history, Call load) {
    return history.withPaddock && load.loaded() && load.isUndone();
  }

  private static boolean followsOwnWrite(History history, Call load) {
    return history
        .touching(load.action)
        .filter(other -> other.action.changesRows() && other.sharesTransactionWith(load))
        .anyMatch(write -> write.start < load.start);
  }

  private static boolean meetsWrite(History history, Call load) {
    return history
        .touchingInAnyTenant(load.action)
        .filter(other -> other.action.isWrite() && other.start < new Ordering(history).issued(load))
        .anyMatch(write -> !isOver(history, write, load.start));
  }

  private static boolean isUndisturbedLoad(History history, Call load) {
    if (!load.loaded()
        || load.step.is(Trait.VETOED)
        || !history.application.healthy()
        || isRemovedAtRollback(history, load)
        || new Receipts(history).mayEvictWhenOvertaken(load)) {
      return false;
    }
    if (history.modes.wasOffFor(load)) {
      // With protection off, the load has no lease that a write could revoke.
      return true;
    }
    List<Call> overlapping =
        history
            .touchingInAnyTenant(load.action)
            .filter(other -> !other.equals(load) && !other.is(Kind.AUDIT))
            .filter(other -> other.start < new Ordering(history).committed(load))
            .filter(other -> !isOver(history, other, load.start))
            .toList();
    // A load that evicts its own key still stores its value, unless another call overlaps it.
    return overlapping.stream().noneMatch(other -> stopsLoads(history, other))
        || overlapping.stream().allMatch(other -> isOwnEviction(history, other, load))
        || overlapping.stream().allMatch(other -> isEarlierInTransaction(history, other, load));
  }

  /** A delete that Paddock sees stops a load as an eviction does. */
  private static boolean stopsLoads(History history, Call call) {
    return call.action.isWrite() || new Ordering(history).isWatchedDelete(call);
  }

  private static boolean isEarlierInTransaction(History history, Call call, Call load) {
    return call.sharesTransactionWith(load)
        && history.modes.wasOnFor(call)
        && (!call.action.isWrite() || call.end < load.start)
        && history.application.transactions() == Transactions.IMMEDIATE
        && !history.application.backgroundWrites();
  }

  static boolean isOver(History history, Call call, long time) {
    // A write can take effect after its call has returned. That includes a write with protection
    // off, which revokes leases in the background.
    boolean lingers = history.application.backgroundWrites() || !history.modes.wasOnFor(call);
    return !call.cancelled
        && new Ordering(history).committed(call) < time
        && !(lingers && call.action.isWrite());
  }

  /** Whether a load evicted its own key, on its caller's thread and ahead of its fill. */
  private static boolean isOwnEviction(History history, Call write, Call load) {
    Shape shape = history.application.shape();
    return write.is(Kind.EVICT)
        && load.equals(write.parent)
        && (shape == Shape.BLOCKING
            || (shape == Shape.SYNC && !history.application.backgroundWrites()));
  }
}
