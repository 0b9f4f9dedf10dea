/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import dev.paddock.LeaseInspection;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * The backend of a {@link dev.paddock.LeaseLock}. Implement it to keep locks in another system, and
 * verify it with {@code LeaseStoreTck} from {@code paddock-testkit}. A store only grants, extends
 * and releases leases. Paddock adds waiting, renewal, timeouts, retries and events.
 *
 * <p>The fencing tokens of one lock must be distinct. A token that was returned before another was
 * requested must be the smaller one.
 *
 * <p>No operation may block. A failure completes the stage with a {@link
 * dev.paddock.StoreException}, whose {@link dev.paddock.StoreException#mayHaveHappened()
 * mayHaveHappened()} says whether the operation may have taken effect. A stage is allowed to stay
 * incomplete, because Paddock applies a {@linkplain #patience timeout}. Never report a failure as a
 * refusal, or a refusal as a failure.
 *
 * <p>Implementations must be thread-safe. Stages may complete on any thread, but not while the
 * store holds an internal lock.
 */
public interface LeaseStore {

  /** Returns the lowercase name of this kind of store in messages, such as {@code redis}. */
  String kind();

  /** Returns the shortest lease that the store grants, which is at least 1 ms. */
  Duration leaseTimeMin();

  /** Returns the longest lease that the store grants in one step. */
  Duration leaseTimeMax();

  /**
   * Returns the timeout for a whole operation. Override it if an operation sends several commands
   * in sequence.
   *
   * @return the command timeout, by default
   */
  default Duration patience(Duration commandTimeout) {
    return commandTimeout;
  }

  /**
   * Returns whether the store executes operations on a lock in the order in which this process
   * calls them. If one fails, the order need not hold. If this method returns true, Paddock sends
   * the next acquire without waiting for the reply to a release. The default is false.
   */
  default boolean inOrder() {
    return false;
  }

  /**
   * Returns whether {@link #acquire} can atomically replace the lease of {@link
   * LeaseRequest#predecessor()}. This requires {@link #inOrder}. The store may decline any
   * handover, and Paddock then releases the predecessor's lease as usual. The default is false.
   */
  default boolean handsOver() {
    return false;
  }

  /**
   * Tries once to acquire a lease. Repeating a request with the same owner returns the same lease
   * and token.
   */
  CompletionStage<LeaseReply> acquire(LeaseRequest request);

  /**
   * Makes a lease last for at least the given time from now. It keeps the token, never shortens or
   * recreates the lease, and is idempotent. The time can differ from call to call.
   *
   * @param owner the owner from the {@link LeaseRequest}
   * @param token the lease's fencing token
   * @param leaseMillis at least 1
   * @return whether the lease was extended
   */
  CompletionStage<LeaseExtension> extend(String name, String owner, long token, long leaseMillis);

  /**
   * Releases a lease if it belongs to this owner. It is idempotent, and also removes anything that
   * an acquire with an unknown outcome has created or may still create. Paddock retries it after a
   * failure.
   *
   * @param owner the owner from the {@link LeaseRequest}
   * @return true if this call freed the lease; false if the lease was not this owner's, which
   *     Paddock reports as a lost lease. If the store resends a release whose first attempt freed
   *     the lease, it must not return false.
   */
  CompletionStage<Boolean> release(String name, String owner);

  /**
   * Subscribes to notifications that a lock may be free. They only shorten waits, because Paddock
   * also polls.
   *
   * @param onHint runs for each notification, on any thread; does not block or throw
   */
  HintSubscription subscribe(String name, Runnable onHint);

  /**
   * Reports who holds a lock, for operators and tools. Servers that do not respond appear in the
   * report with their error.
   */
  CompletionStage<LeaseInspection> inspect(String name);

  /** Closes the connections and threads of the store. Calling it again has no effect. */
  void close();
}
