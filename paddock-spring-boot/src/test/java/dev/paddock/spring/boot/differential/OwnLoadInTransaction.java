/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that a read-write transaction that misses a key runs the method itself. No waiter may get
 * the result, and a rollback must remove it. {@link Confirmations} checks that the result replaces
 * the values of older loads.
 */
final class OwnLoadInTransaction implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream().flatMap(call -> check(history, call).stream());
  }

  static boolean appliesTo(History history, Call call) {
    return call.inTransaction()
        && history.missed(call)
        && !call.refreshed
        && history.withPaddock
        && history.application.healthy()
        && history.application.setup().isDirect()
        && history.modes.wasOnFor(call);
  }

  static Optional<String> check(History history, Call read) {
    Call origin =
        history.originOf(read).filter(load -> load.loaded() && !load.equals(read)).orElse(null);
    if (origin == null || !read.answered()) {
      return Optional.empty();
    }
    if (appliesTo(history, read)) {
      return Optional.of("shared load: " + read + " is in a transaction, and got " + read.answer);
    }
    if (!appliesTo(history, origin) || !isUndisturbed(history, origin, read)) {
      return Optional.empty();
    }
    if (history.missed(read) && !new Confirmations(history).mayExceedTheCap(origin, read.end)) {
      return Optional.of("unconfirmed value: " + read + " waited, and got that of " + origin);
    }
    return origin.isUndone() && new Ordering(history).committed(origin) < read.start
        ? Optional.of("uncommitted value: " + read + " got that of " + origin)
        : Optional.empty();
  }

  private static boolean isUndisturbed(History history, Call load, Call read) {
    Receipts receipts = new Receipts(history);
    return !history.application.backgroundWrites()
        && receipts.before(load, read.end).allMatch(history.modes::wasOnFor)
        && !receipts.anyStoresNothing(load, read.end)
        && receipts
            .before(load, read.end)
            .filter(call -> call.action.isWrite())
            .allMatch(write -> NoLostValue.isOver(history, write, load.start));
  }
}
