/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Application.Limit;
import dev.paddock.spring.boot.differential.History.LeaseRecord;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks that no thread, connection or lease record outlasts its grace period. Receipts and marks
 * may remain, but must have a TTL.
 */
final class NothingLeft implements Invariant {
  /** Ten times the longest default lease duration. */
  private static final Duration MAX_GRACE = Duration.ofMinutes(50);

  private static final Duration RECEIPT_TTL = Duration.ofDays(30);

  /**
   * With {@code confirm-loads=always} or after a transaction's load, a lease record lasts a few
   * command timeouts, which are long in this test.
   */
  private static final Duration BRIEF_TTL = Waits.LIMIT.multipliedBy(3);

  private static final Duration MARK_TTL = Duration.ofSeconds(5);
  private static final Duration NONE = Duration.ofMillis(-1);
  private static final Duration CHANGE_LOG_TTL = Duration.ofHours(1);

  @Override
  public Stream<String> violations(History history) {
    return Stream.concat(history.leaks.stream(), records(history));
  }

  static Stream<String> records(History history) {
    return history.records.stream()
        .filter(
            left -> left.ttlMillis() < 0 || left.ttlMillis() > longestTtl(history, left).toMillis())
        .map(left -> "lease record left: " + left);
  }

  private static Duration longestTtl(History history, LeaseRecord left) {
    Application application = history.application;
    if (left.name().startsWith("pdk:outbox:")) {
      return CHANGE_LOG_TTL;
    }
    if (application.confirms(ConfirmLoads.AUTO)
        && (left.isReceipt() || (left.replacesReceipt() && mayBeUnconfirmed(history, left)))) {
      return RECEIPT_TTL;
    }
    if (!left.isReceipt() && !isNeedless(history, left)) {
      return MAX_GRACE;
    }
    if (application.confirms(ConfirmLoads.ALWAYS)
        || callsOfCache(history, left).anyMatch(call -> call.loaded() && call.inTransaction())) {
      return BRIEF_TTL;
    }
    return !application.healthy() || callsOfCache(history, left).anyMatch(Call::mayLeaveMark)
        ? MARK_TTL
        : NONE;
  }

  private static Stream<Call> callsOfCache(History history, LeaseRecord left) {
    return history.calls.stream()
        .filter(call -> left.name().contains(":" + call.action.cache() + ":"));
  }

  /**
   * Whether the record may belong to an unconfirmed value, and so last as long as a receipt. That
   * happens after a plain delete, after an unprotected instance's write, after a fault, and after a
   * load that found the mark of an eviction, a rollback or a clear.
   */
  private static boolean mayBeUnconfirmed(History history, LeaseRecord left) {
    return !history.application.healthy()
        || callsOfCache(history, left)
            .anyMatch(call ->
                call.is(Kind.DELETE)
                    || (call.is(Kind.CLEAR)
                        && readsOfKey(history, left).anyMatch(read -> mayFindMark(read, call)))
                    || ((call.is(Kind.EVICT) || (call.stores() && call.isUndone()))
                        && left.name().endsWith(":" + call.action.redisKey()))
                    || (call.action.isWrite() && !history.modes.wasOnFor(call)));
  }

  /** Whether a read loaded while the mark of a clear lasted. A commit renews that mark. */
  private static boolean mayFindMark(Call read, Call clear) {
    Call last = clear.commit == null ? clear : clear.commit;
    long startNanos = read.endNanos - read.took.toNanos();
    return read.loaded()
        && read.end > clear.start
        && (read.start < last.end || startNanos - last.endNanos <= MARK_TTL.toNanos());
  }

  private static Stream<Call> readsOfKey(History history, LeaseRecord left) {
    return history.calls.stream()
        .filter(call -> call.is(Kind.READ) && left.name().endsWith(":" + call.action.redisKey()));
  }

  /**
   * Whether the lease record should be gone. It may remain only after waiters, a failure backoff, a
   * call in a transaction or a fault.
   */
  private static boolean isNeedless(History history, LeaseRecord left) {
    List<Call> reads = readsOfKey(history, left).toList();
    // Skip keys with several reads. A lease may be released in the background, so even a read that
    // started after the load may have waited for it.
    if (!history.application.healthy() || reads.size() != 1) {
      return false;
    }
    Call read = reads.get(0);
    boolean backsOff =
        history.application.limit() == Limit.COOL_DOWN && (read.step.fails() || read.cancelled);
    return !backsOff && history.touchingInAnyTenant(read.action).noneMatch(Call::inTransaction);
  }
}
