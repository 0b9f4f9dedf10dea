/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.differential.Step.Trait;

/**
 * Paddock's guarantees after a plain {@code DEL} of a key that has a receipt (see {@link
 * Receipts}).
 */
final class Confirmations {
  private static final int MAX_IN_A_ROW = 3;

  private final History history;
  private final Application application;
  private final Ordering order;
  private final Receipts receipts;

  Confirmations(History history) {
    this.history = history;
    this.application = history.application;
    this.order = new Ordering(history);
    this.receipts = new Receipts(history);
  }

  /**
   * Whether Paddock guarantees that {@code read} does not get the value of {@code load}, which read
   * its row before the change that led to {@code delete}.
   *
   * <p>A read that misses after the change never gets that value. A hit may get it until such a
   * read has stored a new one. If the load is a confirming load that started before the delete,
   * only its own caller gets the value.
   */
  boolean keepFrom(Call read, Call load, Call delete) {
    if (load.equals(read)) {
      return false;
    }
    if (load.loaded() && isReplacedByReadBack(read, load, delete)) {
      return true;
    }
    if (!isWatched(load, read)) {
      return false;
    }
    if (confirms(load) && load.loadStart < delete.start) {
      return true;
    }
    long changed = order.committed(delete);
    return (changed < read.start && history.missed(read))
        || history
            .touching(read.action)
            .filter(later -> changed < later.start && later.storesItsLoad() && !later.refreshed)
            .anyMatch(later -> order.visible(later, read));
  }

  /**
   * Whether the deleting transaction has reloaded the key and committed, so that its value has
   * replaced the load's value or kept it from being stored.
   */
  private boolean isReplacedByReadBack(Call read, Call load, Call delete) {
    return receipts.isKnown(load, read.end)
        && history
            .touching(read.action)
            .filter(own -> own.sharesTransactionWith(delete) && delete.end < own.start)
            .filter(own -> own.storesItsLoad() && order.committed(own) < read.start)
            .filter(own -> receipts.needsConfirmation(own) && !own.refreshed)
            .anyMatch(own -> load.loadStart < own.start || mustEvict(own, load));
  }

  /**
   * Whether the deleting transaction must evict the value that {@code load} stored before the
   * transaction's {@code own} load could. It must if it was the first to load the key after its
   * delete.
   */
  private boolean mustEvict(Call own, Call load) {
    return application.confirms(ConfirmLoads.AUTO)
        && order.issued(load) < (order.deferred(own) ? order.earliest(own) : own.loadEnd)
        && !own.replaces
        && receipts.findsReceipt(own, own.loadStart)
        && !mayExceedTheCap(own, own.loadStart);
  }

  /** Whether this is a confirming load. Replacing a value that a policy rejects does not count. */
  private boolean confirms(Call load) {
    return load.replaces
        && receipts
            .before(load, load.loadStart)
            .noneMatch(call -> call.action.isWrite() && call.step.is(Trait.VETOED));
  }

  /** Whether the load must be confirmed, and no write has replaced its value. */
  private boolean isWatched(Call load, Call read) {
    if (!load.loaded()
        || !receipts.isKnown(load, read.end)
        || mayExceedTheCap(load, load.loadStart)) {
      return false;
    }
    return receipts.needsConfirmation(load) && receipts.isUnwritten(load, read.end);
  }

  /**
   * Whether the key may have reached the limit on consecutive confirming loads. A load counts as
   * possibly confirming if its call began before another load was stored.
   */
  boolean mayExceedTheCap(Call load, long time) {
    return receipts
            .before(load, time)
            .filter(call -> call.loadStart < time)
            .filter(this::followsAnotherLoad)
            .count()
        >= MAX_IN_A_ROW;
  }

  private boolean followsAnotherLoad(Call call) {
    return history
        .touching(call.action)
        .anyMatch(other -> other.loadEnd < call.loadStart && call.start < order.issued(other));
  }
}
