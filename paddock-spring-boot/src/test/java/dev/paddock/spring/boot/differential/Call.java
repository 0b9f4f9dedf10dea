/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Step.Trait;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The record of one call. Times are ticks of the history's logical clock. */
final class Call {
  /** The time of an event that has not happened. */
  static final long NEVER = Long.MAX_VALUE;

  final String name;
  final Step.Start step;
  final Action action;

  /** For a write made inside a cached method, the read that ran the method. */
  final @Nullable Call parent;

  /** The commit of the transaction that this call was part of. */
  volatile @Nullable Call commit;

  final AtomicInteger loads = new AtomicInteger();

  /** When the call's transaction began, if it has one. */
  volatile long transactionStart = NEVER;

  volatile long start = NEVER;
  volatile long end = NEVER;
  volatile long loadStart = NEVER;
  volatile long loadEnd = NEVER;
  volatile Duration took = Duration.ZERO;

  /** The {@link System#nanoTime} at the end of the call. */
  volatile long endNanos;

  /** The version of the row that this call wrote, or that its load found. */
  volatile long version;

  volatile @Nullable String answer;
  volatile @Nullable Throwable thrown;

  /** Whether Redis held a value when this call's load began. Always false in a run with faults. */
  volatile boolean replaces;

  /** Whether this call's load was an early refresh. */
  volatile boolean refreshed;

  volatile boolean cancelled;
  volatile boolean hung;

  Call(String name, Step.Start step, @Nullable Call parent) {
    this.name = name;
    this.step = step;
    this.action = step.action();
    this.parent = parent;
  }

  /** Returns the value that this call loads or puts. It is unique, so it identifies the call. */
  String value() {
    return (step.is(Trait.VETOED) ? Catalog.DRAFT : "")
        + action.redisKey()
        + " v"
        + version
        + " by "
        + name;
  }

  boolean is(Action.Kind kind) {
    return action.kind() == kind;
  }

  boolean inTransaction() {
    return step.is(Trait.IN_TRANSACTION);
  }

  boolean sharesTransactionWith(Call other) {
    return inTransaction() && transactionStart == other.transactionStart;
  }

  /** Whether this call's transaction rolls back or fails to commit. */
  boolean isUndone() {
    Call last = commit;
    return last != null && (last.step.is(Trait.ROLLED_BACK) || last.step.fails());
  }

  /** Whether this call, or the end of its transaction, may mark its key as just evicted. */
  boolean mayLeaveMark() {
    return inTransaction() || (action.changesRows() && !is(Action.Kind.PUT));
  }

  /** Whether this call is a put or a successful load. */
  boolean stores() {
    return is(Action.Kind.PUT) || (loaded() && !step.fails());
  }

  /** Whether this call ran a load whose result is cached. */
  boolean storesItsLoad() {
    return loaded() && stores() && !step.is(Trait.VETOED) && !isUndone();
  }

  /**
   * Whether this call has ended or started its own load, and so is not waiting for another call.
   */
  boolean gotOn() {
    return ended() || loaded();
  }

  boolean ended() {
    return end != NEVER;
  }

  boolean loaded() {
    return loadStart != NEVER;
  }

  boolean answered() {
    return ended() && thrown == null && !cancelled;
  }

  @Override
  public String toString() {
    return name + " (" + action + ")";
  }
}
