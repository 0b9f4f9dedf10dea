/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.CallOptions;
import dev.paddock.Otherwise;
import dev.paddock.PaddockException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.loader.ConditionalPut;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.SimpleValueWrapper;

/** The puts of an {@link OwnCache}, which is their {@code owner}. */
record OwnCachePuts(
    Cache owner,
    dev.paddock.Cache<Object, Object> cache,
    OwnCacheState state,
    DeferredWrites deferred) {
  /**
   * Stores the result of a {@link ActiveLoad#skipsProtection deeply nested}, unprotected call.
   * Unlike a put, it stores nothing while the key is being loaded, even by an enclosing call.
   */
  void storeUnlessLoading(Object key, @Nullable Object value) {
    if (!state.mayStoreLoad()) {
      state.transactionPolicy().warnNotStored();
      return;
    }
    try {
      storeIfAbsent(
          key,
          CacheLoad.withoutNullMarker(value),
          state.codec()::snapshot,
          state.options().maxWait(Duration.ZERO).otherwise(Otherwise.fail()));
    } catch (PaddockException e) {
      // Ignore the failure, because the caller has its value and did not ask for this write.
    }
  }

  void put(Object key, @Nullable Object value) {
    boolean isFill = WriteIntent.current() == WriteIntent.FILL;
    if (isFill && ActiveLoad.skipsProtection(cache)) {
      storeUnlessLoading(key, value);
      return;
    }
    Object boundKey = state.bindPrefix(key);
    Object plain = CacheLoad.withoutNullMarker(value);
    Duration ttl = state.timeToLive(key, plain);
    if (WriteIntent.current() == WriteIntent.UPDATE) {
      state.outbox().record(rows -> rows.invalidate(cache, boundKey));
      deferred.markChangedInTransaction(key);
    } else if (WriteIntent.current() == WriteIntent.OTHER && cache.isEnabled()) {
      Protector.of(cache).unprotectedLoads().onPut(state.formattedKey(boundKey).hashCode());
    }
    ChangeCheck check = state.outbox().newPutCheck(cache.name(), cache, boundKey);
    AtomicBoolean undone = new AtomicBoolean();
    if (!deferred.defersWrites()) {
      state
          .outbox()
          .onRollback(() -> {
            undone.set(true);
            state.invalidateInBackground(boundKey);
          });
      putOrInvalidate(boundKey, plain, ttl, check, isFill);
    }
    if (deferred.defersWrites() || (!isFill && deferred.isChangedInTransaction(boundKey))) {
      deferred.afterCommit(
          state.formattedKey(boundKey),
          () -> {
            if (!undone.get()) {
              putOrInvalidate(boundKey, plain, ttl, check, isFill);
            }
          },
          e -> state.errorHandler().get().handleCachePutError(e, owner, key, value));
    }
  }

  private void putOrInvalidate(
      Object boundKey,
      @Nullable Object value,
      @Nullable Duration ttl,
      @Nullable ChangeCheck check,
      boolean isFill) {
    OutboxDeliveries.await();
    Object copy = null;
    if (value != null) {
      copy =
          isFill
              ? state.codec().snapshot(value)
              : state.codec().snapshotForPut(value, () -> cache.invalidate(boundKey));
    }
    if ((value != null && copy == null) || (check != null && !check.shouldSendPut().join())) {
      // The new value cannot be stored or may be outdated, so only remove the previous one.
      cache.invalidate(boundKey);
      return;
    }
    try {
      cache.put(boundKey, copy, ttl == null ? state.options() : state.options().timeToLive(ttl));
    } catch (PaddockInterruptedException e) {
      if (check != null) {
        // Evict the key, because the interrupted put may still reach Redis and the check below will
        // not run. If a put fails in the store instead, the engine evicts the key itself.
        state.invalidateInBackground(boundKey);
      }
      throw e;
    }
    if (check != null) {
      // Check again, because a commit during the put may have outdated the value.
      check.evictIfOutdated(() -> state.invalidateInBackground(boundKey));
    }
  }

  /** Throws for any value that can't be stored, or each caller would be told that it came first. */
  @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    Object plain = CacheLoad.withoutNullMarker(value);
    Object copy = plain == null ? null : state.codec().snapshotOrThrow(plain);
    return storeIfAbsent(key, plain, _ -> copy, state.options());
  }

  private @Nullable ValueWrapper storeIfAbsent(
      Object key,
      @Nullable Object value,
      Function<Object, @Nullable Object> snapshot,
      CallOptions<Object, Object> options) {
    OutboxDeliveries.await();
    AtomicBoolean stored = new AtomicBoolean();
    Object boundKey = state.bindPrefix(key);
    ChangeCheck check = state.outbox().newConditionalPutCheck(cache.name(), cache, boundKey);
    CacheLoad load = new CacheLoad(snapshot, each -> state.timeToLive(key, each), () -> check);
    ConditionalPut<Object, Object> put =
        (k, context) -> {
          stored.set(true);
          return load.copyForStorage(value, context);
        };
    Object found = cache.get(boundKey, put, options.alwaysFresh());
    if (stored.get()) {
      state.outbox().onRollback(() -> state.invalidateInBackground(boundKey));
    }
    return stored.get() ? null : new SimpleValueWrapper(state.copyIfShared(found));
  }
}
