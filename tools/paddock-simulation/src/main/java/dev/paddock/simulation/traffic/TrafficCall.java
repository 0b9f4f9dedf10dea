/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.Scheduler.NEVER;

import dev.paddock.simulation.claims.Transaction;
import org.jspecify.annotations.Nullable;

/** The timeline and outcome of one call of the cached method in a {@link TrafficWorld}. */
final class TrafficCall {
  /** The planned behavior of a call: how its method ends, or how its caller gives up. */
  enum PlannedOutcome {
    VALUE,
    NULL,
    VETO,
    FAILURE,
    /** A security exception, with a timeout as its cause. */
    REFUSAL,
    /** The method throws a {@code CancellationException} of its own. */
    CANCELLATION,
    /** The caller cancels the call. Its load goes on if others wait for it. */
    LEAVES,
    /** The caller is interrupted, which also stops its load. */
    INTERRUPT
  }

  enum LoadStatus {
    VALUE,
    /** The result was null, or the application declined to cache it, as with {@code unless}. */
    UNSTORED,
    /** The method threw, or its transaction rolled back. */
    FAILED,
    /** The query timed out or failed to connect. */
    TIMED_OUT,
    CANCELLED
  }

  /** The inputs of a call, generated from the seed. The control run gets the same ones. */
  record Arrival(
      String name,
      int process,
      String key,
      int tenant,
      int user,
      PlannedOutcome fate,
      long workNanos,
      long leavesAfterNanos) {}

  final Arrival arrival;

  final @Nullable Transaction transaction;

  /** Whether the call's transaction already had deferred puts when the call began. */
  final boolean hasDeferredPuts;

  final long start;
  long missedAt = NEVER;

  /** The earliest time at which the load may have got its lease, before any wait for a permit. */
  long earliestLeaseAt = NEVER;

  long loadStart = NEVER;
  long loadEnd = NEVER;

  /** When the load ended or, if its put was deferred, when its transaction ended. */
  long releasedAt = NEVER;

  long cancelledAt = NEVER;
  long answeredAt = NEVER;
  @Nullable LoadStatus loadStatus;

  int rowVersion;

  /** The result or exception of this call's own load, if it ran one. */
  @Nullable Object ownLoadOutcome;

  /** The result or exception that the caller received. */
  @Nullable Object answer;

  /** Whether Redis had a value of the key shortly after this load's put. */
  boolean stored;

  /** Whether Redis keeps the value from callers that have missed, so that they load again. */
  boolean unconfirmed;

  /** Whether this is the first load after an eviction or clear, which a second may replace. */
  boolean followsEviction;

  /** Whether this is the second load after an eviction or clear. */
  boolean isSecondLoad;

  /** Whether the application did not write the value, because a second load was certain. */
  boolean discarded;

  /**
   * Whether Paddock must detect another client's DEL during this load. If so, callers that miss
   * after the DEL must not get this load's value (I34).
   */
  boolean detectsDeletes;

  /** Whether Redis reported another client's DEL when this load's lease was requested. */
  boolean followsDelete;

  /** The value in Redis shortly after this load's transaction ended. */
  @Nullable String cachedAfterTransaction;

  /** Whether the process had just asked Redis for the lease when the load began. */
  boolean askedForLease;

  /**
   * Whether the process had just asked for the lease again, for its waiters, when the load ended.
   */
  boolean endedDuringLeaseRequest;

  /** Whether the process's latest read from Redis had succeeded when the load began. */
  boolean lastReadSucceeded;

  TrafficCall(Arrival arrival, @Nullable Transaction transaction, long start) {
    this.arrival = arrival;
    this.transaction = transaction;
    this.hasDeferredPuts = transaction != null && !transaction.deferredKeys.isEmpty();
    this.start = start;
  }

  boolean mayWrite() {
    return transaction != null && transaction.behavior.mayWrite();
  }

  boolean hasEvicted() {
    return transaction != null && transaction.hasEvicted(arrival.key());
  }

  boolean ranLoad() {
    return loadStart != NEVER;
  }

  /** Returns whether the call failed without running its method. */
  boolean isRejected() {
    return !ranLoad() && awaitedResult() && answer instanceof Throwable;
  }

  boolean sharesProcess(TrafficCall other) {
    return arrival.process() == other.arrival.process();
  }

  boolean sharesTenant(TrafficCall other) {
    return arrival.tenant() == other.arrival.tenant();
  }

  boolean hasFailed() {
    return loadStatus == LoadStatus.FAILED || loadStatus == LoadStatus.TIMED_OUT;
  }

  /** Returns whether the load failed, or returned null or another result that is not cached. */
  boolean yieldedNoValue() {
    return hasFailed() || loadStatus == LoadStatus.UNSTORED;
  }

  long waitEnd() {
    return Math.min(loadStart, Math.min(cancelledAt, answeredAt));
  }

  boolean waitsAt(long time) {
    return missedAt <= time && time <= waitEnd();
  }

  /** Returns whether the load ran, or waited for its commit, at any time in the interval. */
  boolean runsWithin(long from, long to) {
    return loadStart <= to && releasedAt > from;
  }

  long loadNanos() {
    return loadEnd - loadStart;
  }

  boolean awaitedResult() {
    return cancelledAt == NEVER;
  }

  @Override
  public String toString() {
    return arrival.name() + " in process" + arrival.process();
  }
}
