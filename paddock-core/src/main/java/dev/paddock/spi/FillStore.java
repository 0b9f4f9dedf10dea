/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps values and fill leases for a fleet of processes. The smallest set of primitives: retries,
 * waiting, jitter, time-outs and metrics stay in the engine.
 *
 * <p>Each operation is one atomic step in the store. None blocks but {@link #readHere}. A stage
 * completes exceptionally with a {@link dev.paddock.StoreException}; its {@link
 * dev.paddock.StoreException#mayHaveHappened()} says whether the outcome is <em>unknown</em> (a
 * lost connection after sending) or the operation certainly did not happen. A stage may also never
 * complete: the engine puts a deadline on each. An error is never reported as a miss.
 *
 * <p>Thread-safe. Stages may complete on any thread, but not on the calling one under a lock of the
 * store.
 */
public interface FillStore {

  /**
   * Reads a value. Idempotent.
   *
   * @param key which value
   * @return what was found
   */
  CompletionStage<ReadReply> read(StoreKey key);

  /**
   * Reads several values, with as few round trips as the store can. Idempotent. Each is a read of
   * its own: they need not be of one moment, and one that fails says nothing about the others.
   *
   * @param keys which values, no two the same; not changed afterwards
   * @return what was found, in the order of the keys; by default a {@link #read} of each
   */
  default List<CompletionStage<ReadReply>> readAll(List<StoreKey> keys) {
    List<CompletionStage<ReadReply>> all = new ArrayList<>(keys.size());
    for (StoreKey key : keys) {
      all.add(read(key));
    }
    return all;
  }

  /**
   * Reads a value for the calling thread, which has nothing to do until it is there. The one
   * operation that may block: for no longer than a command time-out, without a lock of the store,
   * and so that nobody else waits for this thread. The stage then is complete when it is returned.
   *
   * <p>The engine calls this on the thread of a blocking call only, never on a thread of its own,
   * of the executor or of the store. Idempotent. By default {@link #read}.
   *
   * @param key which value
   * @return what was found
   */
  default CompletionStage<ReadReply> readHere(StoreKey key) {
    return read(key);
  }

  /**
   * Returns the value if it is fresh, else grants the lease or says who has it. Idempotent by
   * owner.
   *
   * @param request what is asked
   * @return the answer
   */
  CompletionStage<AcquireReply> acquire(AcquireRequest request);

  /**
   * Stores a loaded value unless something newer has happened. Idempotent by owner, epoch and seq.
   *
   * @param request what to store
   * @return what became of it
   */
  CompletionStage<FillOutcome> fill(FillRequest request);

  /**
   * Stores a value that was not loaded under a lease; loads in flight will not overwrite it.
   *
   * @param key which value
   * @param entry the value, with {@link StoredEntry#NO_EPOCH}
   * @param ttlMillis how long the store keeps it; at least 1
   * @param validForMillis a store that executes this later than so many milliseconds from now does
   *     nothing; at least 1
   * @return what became of it
   */
  CompletionStage<PutOutcome> put(
      StoreKey key, StoredEntry entry, long ttlMillis, long validForMillis);

  /**
   * Removes a value; loads in flight will not store theirs. Idempotent.
   *
   * @param key which value
   * @param holdOffMillis how long from now nobody may store; 0 for no such pause
   * @return completes when it has happened
   */
  CompletionStage<Void> invalidate(StoreKey key, long holdOffMillis);

  /**
   * Makes a value stale from now on; loads in flight will not store theirs. Idempotent.
   *
   * @param key which value
   * @param holdOffMillis how long from now nobody may store; 0 for no such pause
   * @return completes when it has happened, also when there was no value
   */
  CompletionStage<Void> expire(StoreKey key, long holdOffMillis);

  /**
   * Raises a barrier: values whose loads began no later are outdated. It is stored as a negative
   * entry whose load start is the barrier, and read like a value. Idempotent in effect: what is
   * executed twice raises it twice.
   *
   * @param request which barrier, and how far
   * @return the barrier, milliseconds of the store's clock
   */
  CompletionStage<Long> raiseBarrier(BarrierRequest request);

  /**
   * Asks to be told when keys of a space are put, invalidated or expired, by any process, and when
   * barriers of it are raised. Fills are not told. Messages may be lost, so this bounds nothing; it
   * only shortens.
   *
   * @param space what the keys have in common, see {@link StoreKey#space()}
   * @param listener takes the messages
   * @return the subscription; where it could not begin nothing is ever told
   */
  HintSubscription watch(byte[] space, ChangeListener listener);

  /**
   * Extends a lease to its full length from now; never shortens it, never recreates it. Idempotent.
   *
   * @param key which value
   * @param owner the owner of the lease
   * @param epoch its epoch
   * @param leaseMillis the length; at least 1
   * @param graceMillis how long the lease's record is kept; more than {@code leaseMillis}
   * @return what became of it
   */
  CompletionStage<ExtendOutcome> extend(
      StoreKey key, String owner, long epoch, long leaseMillis, long graceMillis);

  /**
   * Frees a lease without storing a value. Idempotent. If it was the first grant of its epoch, and
   * there is no waiter, cool-down or hold-off, the store may delete its record.
   *
   * @param key which value
   * @param owner the owner of the lease
   * @param coolDownMillis how long from now nobody may acquire it; 0 for no such pause
   * @param graceMillis how long the lease's record is kept
   * @return true if the lease was this owner's
   */
  CompletionStage<Boolean> release(
      StoreKey key, String owner, long coolDownMillis, long graceMillis);

  /**
   * Extends a lease, and replaces its {@link AcquireRequest#note} if it has one. The note's age
   * starts again. By default the note is ignored.
   */
  default CompletionStage<ExtendOutcome> extend(
      StoreKey key, String owner, long epoch, long leaseMillis, long graceMillis, long note) {
    return extend(key, owner, epoch, leaseMillis, graceMillis);
  }

  /**
   * Frees the lease of a load that is still running, and keeps its record so that a late fill
   * counts. Idempotent.
   *
   * @param key which value
   * @param owner the owner of the lease
   * @param graceMillis how long the lease's record is kept
   * @return true if the lease was this owner's; by default the result of {@link #release}
   */
  default CompletionStage<Boolean> releaseEarly(StoreKey key, String owner, long graceMillis) {
    return release(key, owner, 0, graceMillis);
  }

  /**
   * Frees a lease, and adds to the {@link AcquireReply#tally} of the key's epoch. It adds even if
   * the lease is another's by now, and notifies the waiters. By default it only releases, so that
   * waiters in other processes do not learn how a load has ended.
   *
   * @param key which value
   * @param owner the owner of the lease
   * @param graceMillis how long the lease's record is kept
   * @param amount at least 1, and less than 10<sup>15</sup>
   * @return true if the lease was this owner's
   */
  default CompletionStage<Boolean> releaseAndTally(
      StoreKey key, String owner, long graceMillis, long amount) {
    return release(key, owner, 0, graceMillis);
  }

  /**
   * Asks for hints that something happened to a key. Hints are an optimisation: the engine polls
   * underneath.
   *
   * @param key which value
   * @param onHint runs at each hint, on any thread; must not block or throw. Takes the entry that a
   *     fill has just stored, if the store sends it along, else null: then something else happened,
   *     or may have
   * @return the subscription
   */
  HintSubscription subscribe(StoreKey key, Consumer<@Nullable StoredEntry> onHint);

  /**
   * Acquires, renews and returns permits of a fleet-wide load limit. Idempotent by process and
   * sequence.
   *
   * @param request what the process holds and needs
   * @return what it may use; by default "not supported", so that the limit applies to each process
   *     separately, with a warning
   */
  default CompletionStage<PermitReply> syncPermits(PermitRequest request) {
    return CompletableFuture.completedFuture(
        new PermitReply(request.permits(), request.permits(), 0, 0, false, false, List.of()));
  }

  /**
   * Subscribes a process to changes of a load limit.
   *
   * @return the subscription; by default null, so that the engine polls
   */
  default @Nullable HintSubscription watchPermits(
      StoreKey key, String process, PermitListener listener) {
    return null;
  }

  /**
   * Names the part of the store that has a key and may fail by itself, without a round trip: where
   * that does not answer, the others are asked all the same.
   *
   * @param key which value
   * @return equal for keys of the same part; by default the store itself
   */
  default Object shardOf(StoreKey key) {
    return this;
  }

  /**
   * Reads the generation of the server that has a key, which changes when it may have lost writes.
   *
   * @param key which value
   * @param allShards whether to combine the generations of all shards instead
   * @return by default {@link Generation#UNKNOWN}
   */
  default CompletionStage<Generation> generation(StoreKey key, boolean allShards) {
    return CompletableFuture.completedFuture(Generation.UNKNOWN);
  }

  /**
   * Records and reads the times of recent invalidations, in order and atomically. What the log has
   * lost or forgotten counts as a change of every subject.
   *
   * @param key the log's key, as it is stored
   * @param requests at least one
   * @return the server's time, followed for each request by the time after which no other writer
   *     has recorded its subject, in microseconds; empty if the store keeps no log, as by default
   */
  default CompletionStage<List<Long>> changeLog(StoreKey key, List<ChangeLogRequest> requests) {
    return CompletableFuture.completedFuture(List.of());
  }

  /**
   * Returns how long the shard of a key has made no progress on this process's commands. A command
   * does not time out while it is queued behind others that are making progress.
   *
   * @param key which value
   * @return nanoseconds; by default {@link Long#MAX_VALUE}, so that each command is timed on its
   *     own
   */
  default long silentNanos(StoreKey key) {
    return Long.MAX_VALUE;
  }

  /**
   * Estimates the store's clock, without a round trip.
   *
   * @param key which value (a sharded store has a clock per shard)
   * @return milliseconds since 1970 by the store's clock
   */
  long nowMillis(StoreKey key);

  /**
   * Estimates the store's clock from below, without a round trip: by what the store has said, it is
   * no earlier.
   *
   * @param key which value (a sharded store has a clock per shard)
   * @return milliseconds since 1970 by the store's clock, or a little less
   */
  long earliestMillis(StoreKey key);

  /**
   * Frees connections and threads of the store. Operations in flight may complete exceptionally or
   * never. Idempotent.
   */
  void close();

  /**
   * Checks that a cache could read, lease and store a key, without changing any cached value.
   * Called once when a cache is built.
   *
   * @param key an unused key with the cache's prefix
   * @return fails with a {@link dev.paddock.StoreException} that names the cause; by default
   *     succeeds
   */
  default CompletionStage<Void> probe(StoreKey key) {
    return CompletableFuture.allOf();
  }

  /**
   * Returns the operations that detect lost markers. A store without them must keep each marker for
   * its whole TTL, and caches with tags then limit the TTL of their values to half of that.
   *
   * @return the operations; by default null
   */
  default @Nullable MarkerStore markers() {
    return null;
  }

  /**
   * Lists some of the keys that match a pattern, on any shard. Only the {@link #adopted} view needs
   * it. A whole scan finds each key that exists throughout, possibly more than once.
   *
   * @param pattern a Redis glob pattern
   * @param leased whether to list the keys that have a lease record instead of those with a value.
   *     Those may include keys that do not match
   * @param cursor null for the first step
   * @return the step; by default it fails
   */
  default CompletionStage<KeyPage> scan(StoreKey pattern, boolean leased, @Nullable String cursor) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException(getClass().getName() + " cannot list its keys"));
  }

  /**
   * Returns a view of this store for {@link dev.paddock.CacheAside}. It shares the connection, and
   * keeps an application's own bytes at the application's own keys. Only the Redis stores have one.
   *
   * @return the same view for every call
   * @throws UnsupportedOperationException by default
   */
  default FillStore adopted() {
    throw new UnsupportedOperationException(
        "cache-aside needs one of Paddock's Redis stores, not " + getClass().getName());
  }
}
