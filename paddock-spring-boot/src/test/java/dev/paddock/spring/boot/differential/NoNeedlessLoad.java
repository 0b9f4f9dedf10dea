/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that callers who arrive during a load share its result, unless a write or a failure
 * interferes. After a sign of a write they may share one more load, and each transaction runs its
 * own.
 */
final class NoNeedlessLoad implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    if (!history.withPaddock
        || !history.application.healthy()
        || !history.application.setup().isDirect()) {
      return Stream.empty();
    }
    return history.calls.stream()
        .filter(call -> call.loaded() && !call.refreshed)
        .filter(load -> !history.hedges.contains(load.action.cache()))
        .flatMap(load -> check(history, load).stream());
  }

  private static Optional<String> check(History history, Call load) {
    List<Call> followers =
        history
            .touching(load.action)
            .filter(call -> call.loaded() && !call.refreshed)
            .filter(call -> load.loadStart < call.loadStart && call.start < load.end)
            .toList();
    int allowed = mayBeRepeated(history, load) ? 1 : 0;
    if (followers.size() <= allowed) {
      return Optional.empty();
    }
    long end = followers.stream().mapToLong(call -> call.end).max().orElseThrow();
    return history
            .touching(load.action)
            .filter(call -> !call.is(Kind.AUDIT) && call.start < end)
            .anyMatch(call -> disturbs(history, call, load))
        ? Optional.empty()
        : Optional.of("needless load: " + followers + " loaded instead of sharing " + load);
  }

  /** Whether the load may be the first after a write, or needs confirming for another reason. */
  private static boolean mayBeRepeated(History history, Call load) {
    if (history.application.confirms(ConfirmLoads.NEVER)) {
      return false;
    }
    Receipts receipts = new Receipts(history);
    return history.application.confirms(ConfirmLoads.ALWAYS)
        || receipts.mayShowDelete(load)
        || receipts.before(load, load.end).anyMatch(Call::mayLeaveMark);
  }

  /**
   * Whether the call justifies an extra load. An earlier load that stored nothing does, because it
   * can make later callers bypass the wait.
   */
  private static boolean disturbs(History history, Call call, Call load) {
    boolean storesNothing =
        call.step.fails()
            || call.step.is(Trait.VETOED)
            || (call.action.isAbsent() && history.application.unless());
    if (storesNothing || !history.modes.wasOnFor(call)) {
      return true;
    }
    boolean plainRead = call.is(Kind.READ) && !call.inTransaction() && !call.cancelled;
    return !plainRead && !NoLostValue.isOver(history, call, load.start);
  }
}
