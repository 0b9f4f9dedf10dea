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
 * Which keys an instance has in doubt. That follows from the history, so an instance that fails to
 * notice a delete excuses nothing.
 *
 * <p>The rules for plain deletes are checked for keys with a receipt, and for all keys under {@code
 * always}, but only if Redis is healthy, writes are synchronous and Paddock stores the values
 * itself.
 */
final class Doubts {
  private final History history;
  private final Application application;
  private final Ordering order;

  Doubts(History history) {
    this.history = history;
    this.application = history.application;
    this.order = new Ordering(history);
  }

  /** Whether the call's key may have been in doubt, on any instance, before the call ended. */
  boolean mayCover(Call call) {
    if (!history.withPaddock) {
      return false;
    }
    return application.confirmLoads() == ConfirmLoads.ALWAYS
        || (application.confirms(ConfirmLoads.AUTO)
            && (!application.healthy() || before(call, call.end).anyMatch(this::mayLookUnseen)));
  }

  /** Whether the call's instance must have had its key in doubt once the call had asked Redis. */
  boolean covers(Call call) {
    if (!isKnown(call, call.end)) {
      return false;
    }
    return application.confirms(ConfirmLoads.ALWAYS)
        || findsReceipt(call, Math.min(call.loadStart, call.end))
        || before(call, call.start)
            .filter(earlier -> earlier.action.instance() == call.action.instance())
            .filter(earlier -> earlier.loadStart < call.start && !earlier.replaces)
            .anyMatch(earlier -> findsReceipt(earlier, earlier.loadStart));
  }

  /** Whether the history tells what became of the receipts of the call's key until that time. */
  boolean isKnown(Call call, long time) {
    return history.withPaddock
        && application.healthy()
        && !application.backgroundWrites()
        && !application.confirms(ConfirmLoads.NEVER)
        && before(call, time).allMatch(history.modes::wasOnFor);
  }

  /** Whether a loaded value was deleted before the call, and its receipt stayed until that time. */
  boolean findsReceipt(Call call, long time) {
    return history
        .touching(call.action)
        .filter(earlier -> earlier.storesItsLoad() && isUnwritten(earlier, time))
        .anyMatch(earlier -> isDeletedBetween(earlier, call));
  }

  /** Whether nothing evicted or put the key from the load on. That can remove a receipt. */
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

  /** A transaction that may be the deleter evicts if its value is not the one that is stored. */
  boolean mayEvictWhenOvertaken(Call load) {
    return load.loaded()
        && load.inTransaction()
        && mayCover(load)
        && before(load, order.issued(load))
            .filter(other -> !other.equals(load))
            .anyMatch(
                other ->
                    other.action.changesRows()
                        ? !NoLostValue.isOver(history, other, load.start)
                            && !(other.sharesTransactionWith(load) && other.end < load.start)
                        : other.loaded()
                            && load.start < other.loadStart
                            && other.loadEnd < order.issued(load));
  }

  /** A clear deletes values and receipts one after the other, and so does an unprotected write. */
  private boolean mayLookUnseen(Call call) {
    if (call.is(Kind.CLEAR) && history.modes.wasOnFor(call)) {
      return history.calls.stream()
          .filter(read -> read.is(Kind.READ) && call.action.touches(read.action))
          .anyMatch(
              read ->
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

  /** Whether a call of the key before that time had no result to store. */
  boolean anyStoresNothing(Call call, long time) {
    return before(call, time)
        .anyMatch(other -> other.step.fails() || other.step.is(Trait.VETOED) || other.cancelled);
  }

  /** The calls of the same key that started before that time. */
  Stream<Call> before(Call call, long time) {
    return history.touching(call.action).filter(each -> !each.is(Kind.AUDIT) && each.start < time);
  }
}
