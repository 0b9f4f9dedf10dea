/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations on the values and fill leases that all processes share. {@code RedisFillStore}
 * implements them, and the other implementations forward to it or serve the JVM's warm-up. The
 * engine adds retries, waiting, jitter, timeouts and metrics.
 *
 * <p><b>Loading.</b> When a {@link #read} finds no fresh value, Paddock calls {@link #acquire} to
 * get the key's <em>lease</em>, a time-limited permission to load it. The holder renews the lease
 * with {@code extend} while its loader runs. It then stores the result with {@link #fill}, or calls
 * {@link #release} if it has nothing to store. The {@linkplain dev.paddock.internal.cache.protocol
 * package documentation} defines the terms <em>owner</em>, <em>epoch</em> and <em>seq</em>.
 *
 * <p><b>Atomicity.</b> Each operation must be one atomic step in the store.
 *
 * <p><b>Errors.</b> A failure completes the stage with a {@link dev.paddock.StoreException}. Its
 * {@link dev.paddock.StoreException#mayHaveHappened() mayHaveHappened()} is true if the outcome is
 * unknown, for example because the connection was lost after the command was sent. It is false if
 * the operation certainly had no effect. Never report a failure as a miss. A stage is allowed to
 * stay incomplete forever, because Paddock applies a timeout to each one.
 *
 * <p><b>Threads.</b> Implementations must be thread-safe, and only {@link #readHere} may block.
 * Stages may complete on any thread, except on the calling thread while it holds one of the store's
 * internal locks.
 */
public interface FillStore {

  /** Reads the entry that is stored under a key. It is idempotent. */
  CompletionStage<ReadReply> read(StoreKey key);

  /**
   * Reads several keys in as few round trips as possible. It is idempotent. The reads are
   * independent: they need not form a snapshot, and one may fail while the others succeed. The
   * default calls {@link #read} for each key.
   *
   * @param keys distinct keys; the caller does not modify the list afterwards
   * @return one stage for each key, in the same order
   */
  default List<CompletionStage<ReadReply>> readAll(List<StoreKey> keys) {
    List<CompletionStage<ReadReply>> all = new ArrayList<>(keys.size());
    for (StoreKey key : keys) {
      all.add(read(key));
    }
    return all;
  }

  /**
   * Like {@link #read}, but may block the calling thread, which would have to wait for the reply
   * anyway. It is idempotent.
   *
   * <p>An implementation that blocks must return a completed stage within one command timeout.
   * While it blocks, it must not hold an internal lock or make other threads wait for this one.
   *
   * <p>Paddock calls this method only on the thread of an application's blocking call. It never
   * calls it on its own threads, or on those of the executor or the store.
   */
  CompletionStage<ReadReply> readHere(StoreKey key);

  /**
   * Returns the value if it is fresh, and otherwise tries to acquire the lease for loading it. If
   * another owner holds the lease, the reply describes that lease. Repeating a request with the
   * same owner has no further effect.
   */
  CompletionStage<AcquireReply> acquire(AcquireRequest request);

  /**
   * Stores a value that was loaded under a lease, unless a put, an invalidation or a newer load has
   * made it obsolete. Repeating a request with the same owner, epoch and seq has no further effect.
   *
   * @return whether the value was stored, and if not, why
   */
  CompletionStage<FillOutcome> fill(FillRequest request);

  /**
   * Stores a value that was not loaded under a lease. Loads that are already running must not
   * overwrite it.
   *
   * @param entry the value, with {@link StoredEntry#NO_EPOCH}
   * @param ttlMillis how long the store keeps the value; at least 1
   * @param validForMillis the deadline of the request, in milliseconds from now and at least 1; the
   *     store must not execute the request after it
   * @return whether the value was stored, and if not, why
   */
  CompletionStage<PutOutcome> put(
      StoreKey key, StoredEntry entry, long ttlMillis, long validForMillis);

  /**
   * Removes a value, and stops loads that are already running from storing their results. It is
   * idempotent.
   *
   * @param holdOffMillis how long from now no load may store a value for the key; 0 for no hold-off
   * @return a stage that completes once the invalidation has taken effect
   */
  CompletionStage<Void> invalidate(StoreKey key, long holdOffMillis);

  /**
   * Invalidates several keys of one cache in as few commands as possible. One key may fail while
   * the others succeed. The default calls {@link #invalidate} for each key.
   *
   * @param keys distinct keys; the caller does not modify the list afterwards
   * @return one stage for each key, in the same order
   */
  default List<CompletionStage<Void>> invalidateAll(List<StoreKey> keys, long holdOffMillis) {
    return keys.stream().map(key -> invalidate(key, holdOffMillis)).toList();
  }

  /**
   * Like {@link #invalidate}, but begins no hold-off, and keeps a value that {@link #put} has
   * stored or {@link #expire} has marked as stale. Loads that are already running cannot store
   * their results either way.
   */
  CompletionStage<Void> invalidateUnlessPut(StoreKey key);

  /**
   * Marks a value as stale, and stops loads that are already running from storing their results. It
   * is idempotent.
   *
   * @param holdOffMillis how long from now no load may store a value for the key; 0 for no hold-off
   * @return a stage that completes once this has taken effect, even if the key had no value
   */
  CompletionStage<Void> expire(StoreKey key, long holdOffMillis);

  /**
   * Invalidates a tag or a whole cache by advancing its invalidation timestamp (barrier). A value
   * is outdated if its load began at or before that time.
   *
   * <p>Paddock reads the timestamp like a value, so the store must keep it as a negative entry
   * whose {@link StoredEntry#loadStartMillis()} is the timestamp. Repeating a request is safe,
   * although it advances the timestamp again.
   *
   * @return the new timestamp, in milliseconds on the store's clock
   */
  CompletionStage<Long> raiseBarrier(BarrierRequest request);

  /**
   * Subscribes to the changes that any process makes to a cache. The listener is notified when a
   * key is put, invalidated or marked as stale, and when an invalidation timestamp advances. It is
   * not notified of fills.
   *
   * <p>Notifications may be lost. They help a process notice a change sooner, but no guarantee
   * depends on them.
   *
   * @param space the {@linkplain StoreKey#space() key space} of the cache
   * @return the subscription; if subscribing fails, the listener is never called
   */
  HintSubscription watch(byte[] space, ChangeListener listener);

  /**
   * Renews a lease, so that it lasts at least its full duration from now. It never shortens or
   * recreates a lease, and is idempotent.
   *
   * @param owner the owner from the {@link AcquireRequest}
   * @param epoch the epoch in which the lease was granted
   * @param leaseMillis the duration of the lease; at least 1
   * @param graceMillis how long the store keeps the lease record; more than {@code leaseMillis}
   * @param note replaces the lease's {@linkplain AcquireRequest#note note} and resets its age, if
   *     the lease has one; 0 to leave it alone
   * @return whether the lease was renewed, and if not, why
   */
  CompletionStage<ExtendOutcome> extend(
      StoreKey key, String owner, long epoch, long leaseMillis, long graceMillis, long note);

  /** Renews a lease without changing its note. */
  default CompletionStage<ExtendOutcome> extend(
      StoreKey key, String owner, long epoch, long leaseMillis, long graceMillis) {
    return extend(key, owner, epoch, leaseMillis, graceMillis, 0);
  }

  /**
   * Releases a lease without storing a value. It is idempotent. The store may delete the lease
   * record if the lease was the first of its epoch and the key has no waiter, failure backoff or
   * hold-off.
   *
   * @param owner the owner from the {@link AcquireRequest}
   * @param coolDownMillis the failure backoff, which starts now and during which nobody may acquire
   *     the lease; 0 for none
   * @param graceMillis how long the store keeps the lease record
   * @return true if the lease belonged to this owner
   */
  CompletionStage<Boolean> release(
      StoreKey key, String owner, long coolDownMillis, long graceMillis);

  /**
   * Releases the lease of a load that is still running. The store must keep the lease record, so
   * that the load can still store its result later. It is idempotent.
   *
   * @param owner the owner from the {@link AcquireRequest}
   * @param graceMillis how long the store keeps the lease record
   * @return true if the lease belonged to this owner
   */
  CompletionStage<Boolean> releaseEarly(StoreKey key, String owner, long graceMillis);

  /**
   * Releases a lease, and reports to the waiters how its load ended. The store adds the amount to
   * the {@link AcquireReply#tally} of the key's epoch, even if another owner holds the lease by
   * now, and notifies the waiters.
   *
   * @param owner the owner from the {@link AcquireRequest}
   * @param graceMillis how long the store keeps the lease record
   * @param amount at least 1, and less than 10<sup>15</sup>
   * @return true if the lease belonged to this owner
   */
  CompletionStage<Boolean> releaseAndTally(
      StoreKey key, String owner, long graceMillis, long amount);

  /**
   * Subscribes to notifications about one key. They only shorten waits, because Paddock also polls.
   *
   * <p>A notification never carries a value, because others may be able to listen.
   *
   * @param onHint runs for each notification, on any thread, and must not block or throw. It
   *     receives {@link StoredEntry#NO_EPOCH}, which means that the key or its lease may have
   *     changed in any way. Only the fill of an adopted cache's empty signal, which expires before
   *     a waiter can read it, gives its epoch instead.
   */
  HintSubscription subscribe(StoreKey key, LongConsumer onHint);

  /**
   * Acquires, renews and returns the permits of a load limit that all processes share. Repeating a
   * request with the same process and sequence has no further effect.
   *
   * @param request the permits that the process holds and needs
   * @return the permits that it may use
   */
  CompletionStage<PermitReply> syncPermits(PermitRequest request);

  /** Subscribes a process to changes of a load limit. */
  HintSubscription watchPermits(StoreKey key, String process, PermitListener listener);

  /**
   * Identifies the shard that holds a key, without a round trip. A shard is a part of the store
   * that can fail independently. While one shard does not respond, Paddock keeps using the others.
   *
   * @return an object that is equal for all keys of one shard
   */
  Object shardOf(StoreKey key);

  /**
   * Reads the generation of the server that holds a key. The generation changes whenever the server
   * may have lost writes.
   *
   * @param allShards whether to return one generation that covers all shards
   */
  CompletionStage<Generation> generation(StoreKey key, boolean allShards);

  /**
   * Records and reads the times of recent invalidations. The store executes the requests in order,
   * as one atomic step. If the log has lost or dropped entries, the store must assume that they
   * concerned every key and cache.
   *
   * <p>The reply starts with the server's current time. It then has one timestamp per request.
   * After that timestamp, no other writer has recorded a change to the request's key or cache.
   *
   * @param key the full key of the log
   * @param requests at least one request
   * @return the times in microseconds, or an empty list if Redis refuses the log
   */
  CompletionStage<List<Long>> changeLog(StoreKey key, List<ChangeLogRequest> requests);

  /**
   * Returns how long the shard of a key has made no progress on this process's commands. A command
   * does not time out while it is queued behind others that are making progress.
   *
   * @return the time in nanoseconds, or {@link Long#MAX_VALUE} to time each command on its own
   */
  long silentNanos(StoreKey key);

  /**
   * Estimates the current time on the store's clock, without a round trip.
   *
   * @param key selects the shard, because each shard has its own clock
   * @return milliseconds since 1970
   */
  long nowMillis(StoreKey key);

  /**
   * Returns a lower bound for the current time on the store's clock, without a round trip. The
   * store's replies so far show that its clock has reached at least this time.
   *
   * @param key selects the shard, because each shard has its own clock
   * @return milliseconds since 1970, possibly a little behind the store's clock
   */
  long earliestMillis(StoreKey key);

  /**
   * Closes the connections and threads of the store. Operations in progress may fail or never
   * complete. Calling it again has no effect.
   */
  void close();

  /**
   * Checks that a cache could read a key, acquire its lease and store it, without changing any
   * cached value. Paddock calls it once for each cache that is built.
   *
   * @param key an unused key with the cache's prefix
   * @return a stage that, if the check fails, completes with a {@link dev.paddock.StoreException}
   *     that names the cause
   */
  CompletionStage<Void> probe(StoreKey key);

  /**
   * Returns the operations that let a cache detect a lost marker, which is the record of an
   * invalidation timestamp.
   */
  MarkerStore markers();

  /**
   * Returns the next page of the keys that match a pattern, across all shards. A complete scan
   * finds every key that exists from its start to its end, possibly more than once. Only the {@link
   * #adopted} view needs this method.
   *
   * @param pattern a Redis glob pattern
   * @param leased whether to list the keys that have a lease record instead of those that have a
   *     value. The page may then include keys that do not match.
   * @param cursor {@link KeyPage#next()} of the previous page, or null for the first page
   */
  CompletionStage<KeyPage> scan(StoreKey pattern, boolean leased, @Nullable String cursor);

  /**
   * Returns a view of this store for {@link dev.paddock.CacheAside}. The view shares the store's
   * connection, and stores an application's values without changing their keys or bytes.
   */
  FillStore adopted();
}
