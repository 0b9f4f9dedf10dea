/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.util.stream.Stream;

/**
 * Works out which loads must follow a receipt. The answer comes from the recorded history and not
 * from Paddock, so an instance that overlooks a delete still fails the checks.
 *
 * <p>The rules for plain deletes are checked for keys with a receipt, and for all keys with {@code
 * confirm-loads=always}. They apply only if Redis is healthy, writes are synchronous and Paddock
 * stores the values itself.
 */
final class Receipts {
  private final History history;
  private final Application application;
  private final Ordering order;

  Receipts(History history) {
    this.history = history;
    this.application = history.application;
    this.order = new Ordering(history);
  }

  /** Whether a receipt may have shown a delete of the call's key before the call ended. */
  boolean mayShowDelete(Call call) {
    return history.withPaddock
        && !application.confirms(ConfirmLoads.NEVER)
        && (!application.healthy() || before(call, call.end).anyMatch(this::mayLookUnseen));
  }

  /** Whether the call's load must be confirmed before another caller may get its value. */
  boolean needsConfirmation(Call call) {
    return isKnown(call, call.end)
        && (application.confirms(ConfirmLoads.ALWAYS)
            || findsReceipt(call, Math.min(call.loadStart, call.end)));
  }

  /** Whether the test can tell from the history which receipts the key had up to the given time. */
  boolean isKnown(Call call, long time) {
    return history.withPaddock
        && application.healthy()
        && !application.backgroundWrites()
        && !application.confirms(ConfirmLoads.NEVER)
        && before(call, time).allMatch(history.modes::wasOnFor);
  }

  /**
   * Whether a loaded value was deleted before the call, and its receipt still existed at the given
   * time.
   */
  boolean findsReceipt(Call call, long time) {
    return history
        .touching(call.action)
        .filter(earlier -> earlier.storesItsLoad() && isUnwritten(earlier, time))
        .anyMatch(earlier -> isDeletedBetween(earlier, call));
  }

  /**
   * Whether the key had no eviction or put between the load and the given time. Either can remove a
   * receipt.
   */
  boolean isUnwritten(Call load, long time) {
    return before(load, time)
        .filter(call -> call.action.isWrite() || (call.loadEnd < time && mayEvict(call, time)))
        .allMatch(write -> NoLostValue.isOver(history, write, load.start));
  }

  /** Whether a load in a transaction may have evicted its key before that time. */
  private boolean mayEvict(Call load, long time) {
    Call commit = load.commit;
    boolean ending = commit != null && commit.start < time;
    return (ending && NoLostValue.isRemovedAtRollback(history, load))
        || mayEvictWhenOvertaken(load);
  }

  /**
   * Whether a load in a transaction may evict its key. A transaction that may have deleted the key
   * does so if another load or write keeps its own value from being stored.
   */
  boolean mayEvictWhenOvertaken(Call load) {
    return load.loaded()
        && load.inTransaction()
        && mayShowDelete(load)
        && before(load, order.issued(load))
            .filter(other -> !other.equals(load))
            .anyMatch(other ->
                other.action.changesRows()
                    ? !NoLostValue.isOver(history, other, load.start)
                        && !(other.sharesTransactionWith(load) && other.end < load.start)
                    : other.loaded()
                        && load.start < other.loadStart
                        && other.loadEnd < order.issued(load));
  }

  /**
   * Whether the call can look to Paddock like another client's delete. A clear or an unprotected
   * write can, because it does not delete a value and its receipt atomically.
   */
  private boolean mayLookUnseen(Call call) {
    if (call.is(Kind.CLEAR) && history.modes.wasOnFor(call)) {
      return history.calls.stream()
          .filter(read -> read.is(Kind.READ) && call.action.touches(read.action))
          .anyMatch(read ->
              call.start < read.end
                  && (application.backgroundWrites() || read.start < order.issued(call)));
    }
    return call.is(Kind.DELETE) || (call.action.isWrite() && !history.modes.wasOnFor(call));
  }

  private boolean isDeletedBetween(Call first, Call second) {
    return history
        .touching(first.action)
        .filter(call -> call.is(Kind.DELETE))
        .anyMatch(delete -> order.visible(first, delete) && delete.end < second.start);
  }

  /** Whether any call for the same key before the given time had no result to store. */
  boolean anyStoresNothing(Call call, long time) {
    return before(call, time)
        .anyMatch(other -> other.step.fails() || other.step.is(Trait.VETOED) || other.cancelled);
  }

  /** Returns the calls for the same key that started before the given time. */
  Stream<Call> before(Call call, long time) {
    return history.touching(call.action).filter(each -> !each.is(Kind.AUDIT) && each.start < time);
  }
}
