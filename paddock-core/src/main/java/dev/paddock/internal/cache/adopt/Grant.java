/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The right to load a key. It ends with the first call of {@link #fill}, {@link #skip}, {@link
 * #fail} or {@link #giveUp}. The futures of these methods never fail. They complete inside the
 * engine, once no new caller can join this load.
 */
public non-sealed interface Grant extends Claim.Answer {

  enum Fill {
    STORED,
    /** Another load has already stored a value, which is kept. */
    SUPERSEDED,
    /** The key was evicted or written during the load. */
    REFUSED,
    /** The load had a lease, but the store failed or is full. */
    FAILED,
    /** The load had no lease, as in an outage. The caller may write the value itself. */
    UNPROTECTED,
    /** Nothing was written, for example because another load held the lease. */
    SKIPPED
  }

  /** Returns whether the value can still be stored, as far as this process knows. */
  boolean isStorable();

  /** Returns whether this load replaces the first one after an eviction or clear. */
  default boolean isSecondLoad() {
    return false;
  }

  /** Returns whether this process already knows that a second load will replace this one. */
  default boolean willBeRepeated() {
    return false;
  }

  /** Returns whether the load has no lease because the store failed or was skipped. */
  boolean isDegraded();

  /** Returns whether this is an early refresh whose old value has expired during the load. */
  boolean hasOldValueExpired();

  /**
   * Returns whether this is a second load, which runs because another client may have deleted the
   * key during the first.
   */
  boolean isConfirmingLoad();

  /**
   * Returns whether the caller may have an uncommitted change. Nobody waits for such a load, and
   * the waiters of other loads do not get its value.
   */
  boolean isUnshared();

  /** Returns whether a call that misses before the value is stored would run another load. */
  boolean mayNeedConfirmation();

  /** Returns whether the key's last value was deleted without going through Paddock. */
  boolean followsUnseenDelete();

  /** Returns a same-thread executor. Loads started by its tasks share this load's permit. */
  Executor permitScope();

  /**
   * Stores the value and hands it to the waiters, unless a later write or load has superseded it.
   *
   * @param timeToLive null, zero or negative for no expiry
   */
  CompletableFuture<Fill> fill(byte[] bytes, @Nullable Duration timeToLive);

  /** Ends the load without storing a value, so that the waiters run their own methods. */
  CompletableFuture<?> skip();

  /** Ends the load as failed. Waiters try again, or share the failure in a backoff or overload. */
  CompletableFuture<?> fail(Throwable failure);

  /**
   * Works like {@link #fail}, for a load of several keys. Another key may have caused the failure,
   * so only an overload starts a failure backoff.
   */
  default CompletableFuture<?> failWithOtherKeys(Throwable failure) {
    return fail(failure);
  }

  /** Ends the load of an interrupted or cancelled caller, so that a waiter takes over. */
  CompletableFuture<?> giveUp();

  /**
   * Returns a future that completes when this load may be cancelled. Call it after the loading
   * caller has timed out or cancelled, because other callers in this process may still be waiting
   * for the value.
   *
   * <p>Under a load limit, the future completes only when the load ends or reaches {@code
   * maxLoadTime}. Cancelling sooner would free the permit while the source may still be working.
   */
  CompletableFuture<?> whenUnneeded();

  /**
   * Releases the permit of a load whose value cannot be stored yet, for example until a commit.
   * After the delay, other callers may load the key too. If one of them stores a value first, this
   * load's value is not stored.
   */
  void deferFill(Duration delay);
}
