/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ValueAccess;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One call's access to a cache that {@link CoordinatedCaches} coordinates. */
public final class CoordinatedCache implements CommitRevocations.Revoker {
  /**
   * Characters that are replaced in cache names, because they could be special in a glob pattern or
   * hash tag. If two names become equal, a caller at worst waits for the other cache's load.
   */
  private static final Pattern SPECIAL_CHARACTERS = Pattern.compile("[^\\w.:-]");

  private static final byte[] PLACEHOLDER_KEY = {'?'};

  private final CoordinatedCaches.SharedState sharedState;
  private final Cache cache;
  private final AdoptedCache adopted;
  private final boolean transactionAware;

  CoordinatedCache(
      CoordinatedCaches.SharedState sharedState,
      Cache cache,
      AdoptedCache adopted,
      boolean transactionAware) {
    this.sharedState = sharedState;
    this.cache = cache;
    this.adopted = adopted;
    this.transactionAware = transactionAware;
  }

  AdoptedCache adopted() {
    return adopted;
  }

  /** Returns the cache's state in OFF or OBSERVE mode, or null while protection is on. */
  public @Nullable UnprotectedMode unprotectedMode() {
    return adopted.unprotectedMode();
  }

  /** In observe mode, rereads a sample of keys before their put, to count avoidable loads. */
  public void sampleAvoidableLoad(Object key) {
    UnprotectedMode mode = unprotectedMode();
    ObserveModeStats stats = mode == null ? null : mode.stats();
    if (stats != null) {
      stats.sampleAvoidableLoad(
          () -> CoordinatedCaches.<@Nullable Object>callWithoutProxies(() -> cache.get(key)));
    }
  }

  AdoptedStore store() {
    return sharedState.store();
  }

  CacheHealth health() {
    return sharedState.healthOf(adopted);
  }

  void suspectOutage() {
    sharedState.revoker().suspectOutage();
    adopted.protector().suspectOutage();
  }

  boolean defersPuts() {
    return transactionAware && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /**
   * Returns whether to skip reads that only Paddock needs. They could time out shortly after a
   * failed read, or while Redis is unreachable. A cache with a load limit skips them only after a
   * failed read, because Paddock must see a miss to apply the limit.
   */
  public boolean shouldSkipExtraRead() {
    return health().hasRecentReadFailure()
        || (!sharedState.revoker().isRedisReachable() && newLoadLimitEntry() == null);
  }

  public boolean isTooDeepToProtect() {
    return ActiveLoad.skipsProtection(adopted.protector());
  }

  /** Returns whether this is the L1 of a two-level cache. Writes to an L1 revoke no leases. */
  boolean isL1Cache() {
    return sharedState.l1Detector().isL1Cache(adopted.protector().name(), cache);
  }

  /** Returns whether a hit of {@code get(key, Callable)} is known to have no side effects. */
  public boolean hasSideEffectFreeHits() {
    return CoordinatedCaches.isRedisson(cache.getClass());
  }

  /**
   * Reads a key and reports the hit or miss. The event has no key, because hashing the key would
   * slow down every hit.
   */
  public Cache.@Nullable ValueWrapper read(Object key) {
    Cache.ValueWrapper hit = readWithoutEvent(key);
    adopted.protector().onRead(PLACEHOLDER_KEY, hit != null);
    return hit;
  }

  Cache.@Nullable ValueWrapper readWithoutEvent(Object key) {
    sharedState.l1Detector().recordCacheClass(adopted.protector().name(), cache);
    try {
      return CoordinatedCaches.<Cache.@Nullable ValueWrapper>callWithoutProxies(
          () -> cache.get(key));
    } catch (RuntimeException e) {
      health().onFailedRead();
      if (e instanceof DataAccessException && Outages.isOutage(e)) {
        suspectOutage();
      }
      throw e;
    }
  }

  /**
   * Returns the entry of a key that was not found, or null if its load is neither coordinated nor
   * limited.
   *
   * @param sync whether the loader is the cache's own {@code get(key, Callable)}
   */
  public @Nullable ProtectedEntry newEntryForMiss(Object key, boolean sync) {
    byte[] engineKey = sharedState.revoker().isRedisReachable() ? engineKey(key) : null;
    return engineKey == null
        ? newLoadLimitEntry()
        : new CoordinatedEntry(this, key, engineKey, sync);
  }

  public @Nullable ProtectedEntry newLoadLimitEntry() {
    return adopted.protector().configuration().loadLimit() == null
        ? null
        : new UnsharedEntry(adopted.protector(), true);
  }

  /** Evicts a key without revoking its lease, which a newer load may hold by now. */
  void evictKeepingLease(Object key) {
    try {
      CoordinatedCaches.callWithoutProxies(() -> {
        if (transactionAware) {
          return cache.evictIfPresent(key);
        }
        cache.evict(key);
        return true;
      });
    } catch (RuntimeException e) {
      // Only log the failure, because the caller did not ask for this eviction.
      Logs.of(CoordinatedCache.class)
          .warn(
              "Cache "
                  + Logs.escape(adopted.name())
                  + " may hold an outdated value, because evicting it failed with "
                  + e.getClass().getName());
    }
  }

  /**
   * Revokes a key's leases, and then runs the application's write. A null key means all keys. If a
   * running load has already stored its value, the write replaces that value. Otherwise the load
   * finds its lease revoked.
   */
  public <T extends @Nullable Object> T revokeThenWrite(@Nullable Object key, Supplier<T> write) {
    UnprotectedMode mode = unprotectedMode();
    KeyRange range = mode == null || mode.revokesLeases() ? rangeToRevoke(key) : null;
    if (range != null) {
      ActiveLoad.dropNestedPuts(range);
    }
    if (range != null && mode != null) {
      CommitRevocations.revokeNowAndLater(this, List.of(range));
    } else if (range != null) {
      WriteSequencer.Pending fence = revokeLeases(List.of(range));
      ThreadUtils.awaitQuietly(
          fence
              .whenSettled()
              .thenRun(() -> {
                if (!fence.isDone()) {
                  onRevocationTimeout();
                }
              }),
          store().commandTimeout());
      CommitRevocations.revokeAgainLater(this, range);
    }
    return CoordinatedCaches.callWithoutProxies(write);
  }

  private @Nullable KeyRange rangeToRevoke(@Nullable Object key) {
    if (key == null) {
      return KeyRange.pattern((engineKeyPrefix() + "*").getBytes(US_ASCII));
    }
    byte[] engineKey = engineKey(key);
    return engineKey == null ? null : KeyRange.key(engineKey);
  }

  @Override
  public WriteSequencer.Pending revokeLeases(Collection<KeyRange> ranges) {
    return adopted
        .writeSequencer()
        .revokeLeases(
            ranges, sharedState.revoker(), ExpectedPut.grantsExemptFromRevocation(store(), ranges));
  }

  @Override
  public void onRevocationTimeout() {
    suspectOutage();
  }

  private String engineKeyPrefix() {
    return ValueAccess.SIGNALLED.prefix
        + "cache:"
        + SPECIAL_CHARACTERS.matcher(adopted.name()).replaceAll("_")
        + "::";
  }

  /**
   * Returns the engine's key for a cache key, or null if the cache key has no text form. The text
   * is hashed, because it may be long or contain a secret.
   */
  private byte @Nullable [] engineKey(Object key) {
    try {
      return (engineKeyPrefix() + RawValues.digest(sharedState.keyFormat().format(key)))
          .getBytes(US_ASCII);
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      // Leave the load uncoordinated instead of failing the call. An entity's toString can recurse
      // forever, yet the key may work in a cache that never calls toString.
      health().warnOfUnformattableKey(key.getClass());
      return null;
    }
  }

  /** Equates instances with the same engine, so a transaction revokes a key's leases only once. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof CoordinatedCache same
        && adopted.protector().equals(same.adopted.protector());
  }

  @Override
  public int hashCode() {
    return adopted.protector().hashCode();
  }
}
