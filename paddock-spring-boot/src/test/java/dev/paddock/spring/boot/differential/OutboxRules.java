/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Setup.Feature;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that on a healthy Redis the outbox removes outdated and uncommitted values, and no others.
 *
 * <p>This invariant checks that such values are gone at the end of a scene. {@link NoLostValue}
 * checks that all other values stay, and asks {@link #mayRemove} for the exceptions.
 */
final class OutboxRules implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream().flatMap(call -> check(history, call).stream());
  }

  static Optional<String> check(History history, Call audit) {
    if (!history.hasOutbox() || !history.application.healthy() || !audit.is(Kind.AUDIT)) {
      return Optional.empty();
    }
    return history
        .originOf(audit)
        .flatMap(origin ->
            history
                .touching(audit.action)
                .filter(write -> write.action.isWrite() && write.inTransaction())
                .filter(write ->
                    write.isUndone()
                        ? origin.version == write.version
                        : origin.version < write.version && !mayStoreLate(history, origin, write))
                .findFirst())
        .map(write ->
            "%s value: %s found '%s' after %s"
                .formatted(write.isUndone() ? "uncommitted" : "old", audit, audit.answer, write));
  }

  /** Whether an unprotected load may store after the outbox's eviction, which cannot revoke it. */
  private static boolean mayStoreLate(History history, Call origin, Call write) {
    return origin.loaded()
        && !history.modes.wasOnFor(origin)
        && (history.application.backgroundWrites()
            || new Ordering(history).issued(origin) > commitStart(write));
  }

  /**
   * Whether the outbox may have removed the stored value before the read. The outbox deletes by
   * key, so removing a suspect value can also remove a good one stored at about the same time.
   */
  static boolean mayRemove(History history, Call store, Call read) {
    return history.hasOutbox()
        && history
            .touching(read.action)
            .filter(other -> other.stores() && !other.equals(read) && other.start < read.end)
            .filter(other -> other.equals(store) || !isSettledBefore(history, other, store))
            .anyMatch(other -> mayBeOld(history, other, read) || isRevoked(history, other, read));
  }

  private static boolean isSettledBefore(History history, Call first, Call second) {
    Ordering order = new Ordering(history);
    return order.precedes(first, second)
        && (!first.isUndone() || order.committed(first) < order.earliest(second));
  }

  /**
   * Whether the stored value may be outdated. A load sees the latest commits, but a put's value can
   * be as old as its transaction.
   */
  private static boolean mayBeOld(History history, Call store, Call read) {
    long since = store.is(Kind.PUT) ? Math.min(store.start, store.transactionStart) : store.start;
    return history
        .touching(read.action)
        .filter(write -> write.action.isWrite() && !write.equals(store) && !write.isUndone())
        .filter(write -> !write.sharesTransactionWith(store) || outdates(history, write, store))
        .filter(write -> commitStart(write) < read.end)
        .anyMatch(write -> since < knownToBeOver(history, write, store));
  }

  /**
   * Returns the time from which the instance that runs {@code store} knows that {@code write} is
   * complete, or {@code NEVER}. The outbox records writes in a Redis hash (the change log), and
   * only the instance that got the reply to that command knows the exact order. An eviction outside
   * a transaction does not wait for the reply.
   */
  private static long knownToBeOver(History history, Call write, Call store) {
    boolean logged = write.inTransaction() || !write.is(Kind.PUT);
    boolean heard = write.inTransaction() && write.action.instance() == store.action.instance();
    boolean checked = store.is(Kind.PUT) || store.inTransaction() || !history.modes.wasOnFor(store);
    return logged && checked && !heard ? Call.NEVER : new Ordering(history).committed(write);
  }

  /**
   * Whether a write may outdate a value that its own transaction stores. A load can miss a change
   * that is not yet flushed to the database, and a custom writer's clear also deletes keys that
   * were put after it. A put that waits for the commit does not count, because its value must
   * survive the load's fill.
   */
  private static boolean outdates(History history, Call ownWrite, Call store) {
    return store.is(Kind.PUT)
        ? ownWrite.is(Kind.CLEAR) && history.application.setup().has(Feature.CUSTOM_WRITER)
        : !ownWrite.is(Kind.PUT) || !new Ordering(history).deferred(ownWrite);
  }

  /** Whether the value was stored after a write in a transaction that then did not commit. */
  private static boolean isRevoked(History history, Call store, Call read) {
    return store.isUndone()
        && !new Ordering(history).deferred(store)
        && commitStart(store) < read.end
        && history.calls.stream()
            .filter(call -> call.sharesTransactionWith(store))
            .anyMatch(call -> call.action.isWrite() && call.start <= store.start);
  }

  private static long commitStart(Call call) {
    Call commit = call.commit;
    return commit != null ? commit.start : call.inTransaction() ? Call.NEVER : call.start;
  }
}
