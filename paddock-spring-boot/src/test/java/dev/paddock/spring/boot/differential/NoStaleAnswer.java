/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Action.Kind;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that no read returns a value older than a finished put, eviction, clear or plain delete.
 *
 * <p>Plain Spring lets a load that overlaps a write store its old row. Paddock must prevent that if
 * Redis is healthy and writes are synchronous. Otherwise only plain Spring's guarantees apply. A
 * commit also removes the old rows that were loaded since its transaction's eviction. A plain
 * delete stops a running load too, and {@link Confirmations} has its further guarantees.
 */
final class NoStaleAnswer implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream().flatMap(call -> check(history, call).stream());
  }

  static Optional<String> check(History history, Call read) {
    if (!(read.is(Kind.READ) || read.is(Kind.AUDIT)) || !read.answered()) {
      return Optional.empty();
    }
    if (read.answer == null && (read.action.isAbsent() || read.is(Kind.AUDIT))) {
      return Optional.empty();
    }
    Call origin = history.originOf(read).orElse(null);
    if (origin == null) {
      return Optional.of("wrong answer: " + read + " got " + read.answer);
    }
    Ordering order = new Ordering(history);
    return history
        .touching(read.action)
        .filter(write -> write.action.changesRows() && origin.version < write.version)
        .filter(write -> !write.isUndone() || write.sharesTransactionWith(read))
        .filter(write -> order.visible(write, read))
        .filter(write -> order.precedes(origin, write) || fences(history, write, origin, read))
        .findFirst()
        .map(write -> "stale answer: " + read + " got '" + read.answer + "' after " + write);
  }

  /** Whether Paddock guarantees that, after the write, the read cannot return the load's value. */
  private static boolean fences(History history, Call write, Call load, Call read) {
    Ordering order = new Ordering(history);
    if (write.is(Kind.DELETE)) {
      // As in plain Spring, a load that deletes its own key stores its value. No load confirms a
      // refresh.
      if (load.refreshed && load.equals(write.parent)) {
        return false;
      }
      if (new Confirmations(history).keepFrom(read, load, write)) {
        return true;
      }
      if (!order.isSeenDelete(write)) {
        return false;
      }
    }
    if (!history.withPaddock
        || !history.modes.wasOnFor(write)
        || !history.modes.wasOnFor(load)
        || !history.application.healthy()
        || history.application.backgroundWrites()
        || !load.loaded()
        || load.equals(read)
        // The documented cases without this guarantee: the load made the write itself, its fill
        // waits for a commit, or the write is a put whose value is deleted during the load.
        || load.equals(write.parent)
        || order.deferred(load)
        || isDeletedPut(history, write, load)) {
      return false;
    }
    // When the application stores the value itself, a revoked load's value is briefly visible
    // before Paddock removes it.
    if (!history.application.setup().isDirect() && order.issued(load) > read.start) {
      return false;
    }
    long committed = order.committed(write);
    boolean runsAcrossCommit =
        write.inTransaction()
            && !write.is(Kind.PUT)
            && committed < load.loadEnd
            && committed < read.start;
    boolean isEvictedAtCommit =
        order.isRepeatable(write)
            && !write.step.is(Step.Trait.VETOED)
            && committed < read.start
            && order.laterStores(write).findAny().isEmpty();
    return load.loadStart < order.earliest(write) || runsAcrossCommit || isEvictedAtCommit;
  }

  private static boolean isDeletedPut(History history, Call write, Call load) {
    return (write.is(Kind.PUT) || write.step.is(Step.Trait.VETOED))
        && history
            .touching(load.action)
            .filter(call -> call.is(Kind.DELETE))
            .anyMatch(delete ->
                write.start < delete.end && delete.start < new Ordering(history).issued(load));
  }
}
