/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Orders the application's puts, evictions and clears of one cache, and replays failed ones as
 * evictions. Of two writes to a key, the one that began later wins, and no replay undoes it.
 */
public interface WriteSequencer {
  /**
   * A put or, if the value is null, an eviction or clear.
   *
   * @param ownGrants the loads that are making this change themselves, and so keep their leases
   * @param revokesLeases false for a put that does not have to revoke leases; see {@link
   *     #putMustRevokeLeases}
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Change(
      KeyRange range,
      byte @Nullable [] value,
      Deleter deleter,
      List<Grant> ownGrants,
      boolean revokesLeases) {
    public Change(KeyRange range, byte @Nullable [] value, Deleter deleter, List<Grant> ownGrants) {
      this(range, value, deleter, ownGrants, true);
    }
  }

  /** The steps of {@link #run}, for a caller that cannot block. */
  interface Write {
    /** Revokes the leases of running loads. Fails if the store is unreachable. */
    CompletableFuture<?> revoke();

    /**
     * Completes when earlier commands on the same keys have finished, so that none can undo this
     * change. Stops waiting for them after a short timeout.
     */
    CompletableFuture<?> whenReadyToSend();

    /** Runs {@link #revoke} and {@link #whenReadyToSend}, and then deletes the values. */
    CompletableFuture<?> revokeAndDelete();

    void succeeded();

    default void endWithoutReplay() {
      succeeded();
    }

    /** Records a failure, and returns whether the change will be replayed. */
    boolean recordFailure(Throwable failure);
  }

  /** Defines how the calling thread sends and awaits the steps of a write. */
  interface Sender {
    /**
     * Starts one step of a write and waits for it, possibly sending its commands on this thread. If
     * the step revokes leases, the wait may end early, and the write then goes ahead.
     */
    CompletableFuture<?> runStep(Supplier<CompletableFuture<?>> step);

    /** Waits for earlier commands on the same keys, if this thread may block. */
    default void awaitEarlierCommands(CompletableFuture<?> turn) {
      turn.join();
    }

    /** Returns whether a failed write may be replayed later on another thread. */
    default boolean allowsReplay() {
      return true;
    }
  }

  /** The application's own put, eviction or clear. */
  interface Command<E extends Throwable> {
    @Nullable Object send() throws E;
  }

  /** Unconfirmed writes or revocations that a read has to wait for. */
  interface Pending {
    boolean isDone();

    /** Waits briefly for the writes, and completes with true if the stored value can be trusted. */
    CompletableFuture<Boolean> whenSettled();
  }

  /**
   * Sets the listener that gets the keys of each write whose attempt has ended, successfully or
   * not. It runs before the write counts as finished, possibly on an I/O thread.
   */
  void setWriteListener(Consumer<KeyRange> listener);

  /** Returns whether the store has confirmed all writes and lease revocations. */
  boolean isIdle();

  /** Returns whether a write has failed, or has been unanswered for longer than callers wait. */
  boolean isStalled();

  /** Returns whether a range has an unconfirmed background put, which a write could overtake. */
  boolean hasBackgroundPut(KeyRange range);

  /**
   * Returns whether a background or failed write could still change a key. If so, new puts must use
   * this sequencer even while protection is off, so that the older write cannot undo them.
   */
  boolean hasUnfinishedWrite(KeyRange key);

  /**
   * Returns whether a put has to revoke leases. If the put's value outlives the running loads,
   * their fills find that value and do not overwrite it, so revoking is usually unnecessary.
   *
   * @param timeToLive null, zero or negative for no expiry
   */
  boolean putMustRevokeLeases(
      @Nullable Duration timeToLive, Deleter deleter, List<Grant> ownGrants);

  /** Returns whether an eviction or clear is under way that covers a key, or has this pattern. */
  boolean isEvicting(KeyRange range);

  /** Stops new callers in this process from joining the key's running loads. Sends no command. */
  void stopSharingLoads(KeyRange key);

  Write begin(Change change);

  /**
   * Revokes the leases on the changed keys, sends the change, and queues a replay if that fails. If
   * the revocation cannot reach the store, the change fails without being sent, so the caller waits
   * for only one timeout.
   *
   * @param command null to let the change's deleter remove the values
   * @param quiet whether to return null in place of a failure that will be replayed
   */
  <E extends Throwable> @Nullable Object run(
      Change change, Sender sender, @Nullable Command<E> command, boolean quiet) throws E;

  /**
   * Clears a pattern again, and throws unless the store confirms it. It shares its backoff with the
   * replays of that clear, so it may fail without sending anything.
   */
  void repeatClear(KeyRange pattern, Deleter deleter);

  /** Sends a put in the background, unless a later write makes it obsolete first. */
  void putInBackground(Change change, Supplier<CompletionStage<?>> send);

  /** Evicts keys in batches, and clears patterns. {@code ownGrants} keep their leases. */
  Pending evictInBackground(Collection<KeyRange> ranges, Deleter deleter, List<Grant> ownGrants);

  /** Evicts a key in the background, unless its value has the given {@link RawValues#digest}. */
  Pending evictOtherValue(KeyRange key, String keptDigest, Deleter deleter, List<Grant> ownGrants);

  default void evictInBackground(Change change) {
    evictInBackground(List.of(change.range()), change.deleter(), change.ownGrants());
  }

  /**
   * Evicts a range in the background after a delay, whatever has been written meanwhile. Another
   * call for the same range starts the delay again. All calls must pass the same delay.
   */
  void evictAgainAfter(KeyRange range, Deleter deleter, Duration delay);

  /**
   * Resends unconfirmed writes as evictions on a spare connection. It is used if the main
   * connection is stuck at shutdown. It skips values that only the application can write, and does
   * not wait for commands in progress.
   */
  CompletableFuture<?> resendUnconfirmed(Deleter spareDeleter);

  /** Revokes leases in the background, except for {@code ownGrants}. Deletes no values. */
  Pending revokeLeases(Collection<KeyRange> ranges, Deleter deleter, List<Grant> ownGrants);

  default Pending revokeLeases(Change change) {
    return revokeLeases(List.of(change.range()), change.deleter(), change.ownGrants());
  }

  /** Retries a key's failed writes, and returns its unconfirmed writes, or null if it has none. */
  @Nullable Pending pending(byte[] key);

  /** Blocks until a key's {@link #pending} writes end, or half the command timeout has passed. */
  default void awaitPending(byte[] key) {
    Pending pending = pending(key);
    if (pending != null) {
      pending.whenSettled().join();
    }
  }
}
