/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static dev.paddock.spring.boot.differential.Call.NEVER;

import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Application.Shape;
import dev.paddock.spring.boot.differential.Application.Transactions;
import dev.paddock.spring.boot.differential.Setup.Feature;
import java.util.stream.Stream;

/**
 * Works out the order of writes that plain Spring guarantees, however slow the machine was. Here a
 * write is a put, an eviction, a clear, a plain delete, or the fill that ends a load.
 */
final class Ordering {
  private final History history;
  private final Application application;

  Ordering(History history) {
    this.history = history;
    this.application = history.application;
  }

  /** Whether the call's write waits for the commit of its transaction. */
  boolean deferred(Call call) {
    return call.inTransaction()
        && !call.is(Kind.DELETE)
        && application.transactions() == Transactions.DEFERRED
        && !(call.is(Kind.READ) && application.shape() == Shape.SYNC);
  }

  /** The earliest time at which the write can reach Redis. */
  long earliest(Call call) {
    if (!deferred(call)) {
      return call.start;
    }
    Call commit = call.commit;
    return commit == null ? NEVER : commit.start;
  }

  /**
   * Returns the time by which the write has been sent. It is unknown for a cancelled load, which
   * may keep running.
   */
  long issued(Call call) {
    if (call.cancelled) {
      return NEVER;
    }
    return deferred(call) ? committed(call) : call.end;
  }

  /** When the call and its transaction have both ended. */
  long committed(Call call) {
    if (!call.inTransaction()) {
      return call.end;
    }
    Call commit = call.commit;
    return commit == null ? NEVER : commit.end;
  }

  /** Whether Paddock repeats the call's eviction at the commit, if protection is on. */
  boolean isRepeatable(Call call) {
    return history.withPaddock
        && call.is(Kind.EVICT)
        && call.inTransaction()
        && !call.isUndone()
        && !deferred(call)
        && application.setup().isDirect()
        && !history.hasOutbox();
  }

  /** Returns the calls with which the write's transaction may since have stored one of its keys. */
  Stream<Call> laterStores(Call write) {
    return history.calls.stream()
        .filter(call -> write.sharesTransactionWith(call) && write.end < call.start)
        .filter(call -> write.action.touches(call.action))
        .filter(call -> call.stores() || call.step.is(Step.Trait.VETOED));
  }

  /** Whether a plain delete certainly reached Paddock, with all the guarantees of an eviction. */
  boolean isSeenDelete(Call call) {
    return application.setup().isDirect() && isWatchedDelete(call);
  }

  /** Whether a plain delete went through an instance on which Paddock knows the cache. */
  boolean isWatchedDelete(Call call) {
    return call.is(Kind.DELETE)
        && history.withPaddock
        && application.healthy()
        && history
            .touching(call.action)
            .filter(earlier -> earlier.action.instance() == call.action.instance())
            .anyMatch(earlier -> earlier.loadStart < call.start && history.modes.wasOnFor(earlier));
  }

  /** Whether Redis has executed the write, or will execute it. */
  boolean succeeds(Call call) {
    Call commit = call.commit;
    boolean cutShort = call.isUndone() ? deferred(call) : commit != null && !commit.answered();
    if (!call.answered() || issued(call) == NEVER || cutShort) {
      return false;
    }
    if (application.backgroundWrites() && application.impatient()) {
      // The test cannot tell whether a background write timed out.
      return false;
    }
    long latest = application.backgroundWrites() ? NEVER : issued(call);
    return !sawError(call)
        && history.outages.stream()
            .noneMatch(outage ->
                outage.overlaps(call.start, latest) && outage.fault().canFail(call.action.kind()));
  }

  /** Whether the instance's error handler received an error during the call. */
  boolean sawError(Call call) {
    if (history.withPaddock && application.setup().has(Feature.CACHE_ASIDE) && call.is(Kind.READ)) {
      // A cache-aside read swallows Redis errors, so assume that any fault caused one.
      return application.impatient()
          || history.outages.stream().anyMatch(outage -> outage.start() < call.end);
    }
    return history.errors.stream()
        .anyMatch(error ->
            error.instance() == call.action.instance()
                && call.start < error.time()
                && error.time() < issued(call));
  }

  /** Whether the first write cannot reach Redis after the second. */
  boolean precedes(Call first, Call second) {
    if (issued(first) >= earliest(second)) {
      return false;
    }
    // A plain delete can overtake the cache's commands, even on the same instance.
    boolean sameInstance =
        first.action.instance() == second.action.instance() && !second.is(Kind.DELETE);
    if (application.backgroundWrites()) {
      // Commands on one connection stay in order. But a sync fill uses another connection, and a
      // clear takes two commands.
      return sameInstance
          && !(second.is(Kind.READ) && application.shape() == Shape.SYNC)
          && (!first.is(Kind.CLEAR) || isFirstValue(second));
    }
    // A write that timed out can still arrive when Redis resumes, or be replayed by its instance.
    return succeeds(first)
        || failedWithoutRedis(first)
        || (sameInstance && !overlapsSilence(second));
  }

  /** Whether the {@code observer} call is guaranteed to see this write or a later one. */
  boolean visible(Call write, Call observer) {
    return succeeds(write)
        && issued(write) < observer.start
        && (!application.backgroundWrites() || observer.is(Kind.AUDIT))
        && history.outages.stream()
            .noneMatch(outage ->
                outage.fault().losesWrites() && outage.overlaps(write.start, observer.end));
  }

  private boolean failedWithoutRedis(Call call) {
    return call.thrown instanceof Database.QueryFailure && !sawError(call);
  }

  /**
   * Whether this call stores the entry's first value. An earlier clear cannot delete that value,
   * because the key was missing when the clear listed the keys.
   */
  private boolean isFirstValue(Call store) {
    return history
        .touching(store.action)
        .filter(other -> other.is(Kind.PUT) || other.loaded())
        .allMatch(other -> other.equals(store) || other.start > issued(store));
  }

  private boolean overlapsSilence(Call call) {
    return history.outages.stream()
        .anyMatch(
            outage -> outage.fault() == Fault.STALL && outage.overlaps(call.start, issued(call)));
  }
}
