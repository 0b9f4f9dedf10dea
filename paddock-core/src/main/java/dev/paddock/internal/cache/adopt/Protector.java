/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import dev.paddock.Cache;
import dev.paddock.CacheConfiguration;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects the loads of a cache whose values the application reads and writes itself. After a miss,
 * a caller claims the key, and gets either another caller's bytes or a {@link Grant}. No method
 * blocks.
 */
public interface Protector {
  /** The load limit that is recommended for an overloaded source, whose capacity is not known. */
  int RECOMMENDED_LOAD_LIMIT = 4;

  String LOAD_LIMIT_CAVEAT =
      "A limit also caps a healthy source, and a burst of misses beyond its queue fails.";

  /** The reason of a {@code NotStored} event if the store is too full to grant a lease. */
  String STORE_FULL_REASON = "the store can't take a lease now";

  /** The placeholder key of a load that {@linkplain #acquirePermit only needs a permit}. */
  String PLACEHOLDER_KEY = "(uncached)";

  interface Provider {
    Protector protector();
  }

  static Protector of(Cache<?, ?> cache) {
    return ((Provider) cache).protector();
  }

  CacheConfiguration<?, ?> configuration();

  default String name() {
    return configuration().name();
  }

  /**
   * Asks to load a key that the caller did not find. The cache must use {@link RawValues}.
   *
   * @param blocking whether the caller's thread waits for the answer and then runs the load
   * @param unreadable stored bytes that the caller could not decode, which a fill may replace
   */
  Claim claim(byte[] key, boolean blocking, byte @Nullable [] unreadable, Claimant claimant);

  /** Claims a key like {@link #claim}, and lets the fill replace the given outdated bytes. */
  Claim claimInPlaceOf(byte[] key, boolean blocking, byte[] outdated, Claimant claimant);

  /** Describes a stale value that a read has just found. */
  StaleValue newStaleValue(byte @Nullable [] bytes, long millisLeft, Duration keptFor);

  /**
   * Claims a key like {@link #claim}, but a value with at most {@code keptFor} left counts as
   * missing. A load with nothing to store deletes that value.
   *
   * @param takesStale whether to answer with {@link Claim.NotGranted} instead of waiting
   */
  Claim claimStale(
      byte[] key, boolean blocking, Duration keptFor, boolean takesStale, Claimant claimant);

  /** Reports that a caller gets a stale value. Returns false instead if the value has expired. */
  boolean tryServeStale(byte[] key, StaleValue value, boolean afterFailure);

  /**
   * Asks to load a key that the caller could not read. The load is shared only within this process,
   * and takes no lease. Its fill stores nothing; see {@link Grant.Fill#UNPROTECTED}.
   *
   * @param outage true if the read failed, and false if it returned an unusable value. If Redis
   *     recovers after a failed read, the caller checks the store before starting a hedge
   */
  Claim claimInProcess(byte[] key, boolean blocking, boolean outage, Claimant claimant);

  /**
   * Creates a batch for one caller's claims.
   *
   * @param onGranted runs on any thread once a group of grants is complete. It receives a task that
   *     releases the group's permit, which must be run when the query has ended
   */
  ClaimBatch newClaimBatch(Consumer<Runnable> onGranted);

  /** Reads a key's bytes. Completes with null if it has none, and fails if the read does. */
  CompletableFuture<byte @Nullable []> readValue(byte[] key);

  /** Completes with false if a key holds anything, even of another type, or if the read fails. */
  CompletableFuture<Boolean> isAbsent(byte[] key);

  /** Returns null if early refresh is off. */
  @Nullable EarlyRefresher earlyRefresher();

  /**
   * Shortens a TTL by the cache's jitter. The amount depends only on the key, so that every process
   * can tell a value's age from the TTL that is left. A TTL that means no expiry is unchanged.
   */
  @Nullable Duration withJitter(byte[] key, @Nullable Duration timeToLive);

  /** Requests only a load limit's permit, for a load that is neither shared nor stored. */
  Claim acquirePermit(boolean blocking, Claimant claimant);

  /**
   * Reserves one permit of each load limit for callers that hold a database connection. Otherwise
   * they could queue behind loads that are waiting for those very connections.
   */
  void reserveDbConnectionPermits();

  /**
   * Configures how an overloaded source is detected and reported.
   *
   * @param exceptions additional exception types that indicate an overload
   * @param advice the text that recommends a load limit when an overload is logged
   */
  void configureOverload(List<Class<? extends Throwable>> exceptions, Supplier<String> advice);

  /**
   * Answers each claim whose wait runs out with {@link Claim.NotGranted}, so that its caller loads
   * for itself. Such a call is not logged or counted as failed. A wait for a permit still fails.
   */
  void loadAfterMaxWait();

  /**
   * Sets the text that tells the user how to enable {@code ConfirmLoads.ALWAYS}. It is logged when
   * another client deletes a key.
   */
  void setUnseenDeleteAdvice(Supplier<String> advice);

  /** Returns the message that was logged when another client first deleted a key, or null. */
  @Nullable String unseenDeleteMessage();

  /**
   * Releases fill leases and unused permits, because the store is about to become unreachable. The
   * loads continue, and the cache stays usable.
   */
  CompletableFuture<?> releaseLeases();

  /**
   * Says whether the application has stopped its connections. While it has, a failed command is not
   * reported as a problem of the store, for any cache of that store.
   */
  void setConnectionsStopped(boolean stopped);

  /** Returns whether the cache has a load limit for which this thread holds no permit yet. */
  boolean needsPermit();

  WaitCounter waitCounter();

  /** Reports one of the application's own reads to listeners and meters. */
  void onRead(byte[] key, boolean hit);

  /** Reports a read that the application's near cache has answered, in place of {@link #onRead}. */
  void onNearHit(byte[] key);

  /**
   * Reports that an application read found Redis unavailable. The caller then does not wait for
   * Redis a second time when it asks for a load permit.
   */
  void suspectOutage();

  void onLoadAvoided(Claim claim);

  /**
   * Returns the circuit breaker for one of the application's own reads.
   *
   * @param shard a number that two keys share only if they are on the same server
   */
  ReadCircuitBreaker circuitBreakerFor(byte[] key, int shard);

  WriteSequencer writeSequencer();

  /** Returns the evictions that threads have made through this cache's Java API. */
  OwnEvictions ownEvictions();

  /**
   * Returns the clear marks of this cache's keys in a range; none if it seems to name no such key.
   */
  Set<KeyRange> clearMarksOf(KeyRange range);

  /**
   * Lists this cache in an index, for every single key that has or will have {@linkplain
   * #clearMarksOf clear marks}. Must be called before the first claim.
   */
  <T> void listIn(KeyIndex<T> index, T listed);

  /** Returns whether this process is loading a key of a range, or is waiting for such a load. */
  boolean isLoading(KeyRange range);

  /** Returns how calls behave while protection is off, or null while it is on. */
  @Nullable UnprotectedMode unprotectedMode();

  /**
   * Switches protection off, or back on if the argument is null. While it is off, every new claim
   * is answered with {@link Claim.NotGranted}. Loads in progress finish.
   */
  void setUnprotectedMode(@Nullable UnprotectedMode mode);

  /** Ends the waits of all callers with {@link Claim.NotGranted}, if protection is off. */
  void releaseWaiters();

  /** Returns the counters for all periods in which the cache was in observe mode. */
  ObserveModeStats observeModeStats();

  UnprotectedLoadCounter unprotectedLoads();

  /** Returns an executor that keeps work off I/O threads. After shutdown, it runs tasks inline. */
  Executor executor();
}
