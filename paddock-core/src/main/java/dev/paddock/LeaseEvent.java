/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** An event of a {@link LeaseLock}, delivered to a {@link LeaseListener}. */
public sealed interface LeaseEvent {

  /** Returns the name of the lock. */
  String name();

  /**
   * A lease was acquired.
   *
   * @param token its fencing token
   * @param waited how long the caller waited, including the request
   */
  record Acquired(String name, long token, Duration waited) implements LeaseEvent {}

  /**
   * A caller did not get the lease because someone else held it. The caller may have spent its
   * {@code waitTime} behind one slow holder or many quick ones.
   *
   * @param waited how long the caller waited, including the request
   */
  record Refused(String name, Duration waited) implements LeaseEvent {}

  /**
   * A lease was extended, by renewal or by its holder.
   *
   * @param token its fencing token
   */
  record Extended(String name, long token) implements LeaseEvent {}

  /**
   * A lease was lost before its holder released it. This is reported once, even if only the release
   * discovers it.
   *
   * @param token its fencing token
   */
  record Lost(String name, long token, LossReason reason) implements LeaseEvent {}

  /** Why a lease was lost. */
  enum LossReason {
    /**
     * The lease has expired or is about to, because it was not extended in time. If the store was
     * slow or the process paused, raise {@code leaseTime}.
     */
    RAN_OUT,
    /**
     * The lease is about to expire because renewal reached its limit, such as {@code renewFor}.
     * Either the work hangs, or the limit is too short.
     */
    HELD_TOO_LONG,
    /** The lease is gone or has another owner, as after a failover, flush, eviction or delete. */
    TAKEN,
    /** The {@link LeaseLock} was closed. */
    CLOSED
  }

  /**
   * The holder released a lease. A small margin means that the lease nearly expired first.
   *
   * @param token its fencing token
   * @param margin the validity that was left; zero or negative if the lease had expired
   */
  record Ended(String name, long token, LeaseOutcome outcome, Duration held, Duration margin)
      implements LeaseEvent {}

  /**
   * A store operation failed. If a failed acquire or release may have left a lease in the store,
   * Paddock releases that lease in the background. Many of these events usually mean that the store
   * is slow or down.
   *
   * @param operation {@code ACQUIRE}, {@code EXTEND}, {@code RELEASE} or {@code INSPECT}
   */
  record StoreFailed(String name, String operation, StoreException error) implements LeaseEvent {}

  /**
   * Paddock has finished trying to release a lease that a failed acquire or release may have left.
   *
   * @param owner the {@linkplain Lease#uniqueId() unique ID} of the lease
   * @param released whether the store had a lease to release; null if it did not respond before the
   *     lease expired
   */
  record CleanedUp(String name, String owner, @Nullable Boolean released) implements LeaseEvent {}
}
