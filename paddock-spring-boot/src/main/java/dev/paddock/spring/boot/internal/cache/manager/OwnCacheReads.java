/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.Lookup;
import dev.paddock.StoreException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.SimpleValueWrapper;

/** The reads of an {@link OwnCache} that have no loader. */
record OwnCacheReads(
    dev.paddock.Cache<Object, Object> cache, OwnCacheState state, DeferredWrites deferred) {
  @Nullable ValueWrapper get(Object key) {
    Object boundKey = state.bindPrefix(key);
    ValueWrapper found = deferred.hasDeferredWrite(boundKey) ? null : getUnlessStale(boundKey);
    // Report a miss outside the interceptor as unprotected. The interceptor protects its own loads.
    if (found == null && cache.isEnabled() && Caller.InterceptedCall.CURRENT.get() == null) {
      Protector.of(cache).unprotectedLoads().onMiss(state.formattedKey(boundKey).hashCode());
    }
    return found;
  }

  /** Reads a key. A stale value counts as a miss, because there is no loader to refresh it. */
  @Nullable ValueWrapper getUnlessStale(Object key) {
    OutboxDeliveries.await();
    try {
      return toWrapper(cache.lookup(key));
    } catch (StoreException e) {
      return null;
    }
  }

  private @Nullable ValueWrapper toWrapper(Lookup<Object> lookup) {
    return lookup.isMissing() || lookup.stale()
        ? null
        : new SimpleValueWrapper(state.copyIfShared(lookup.value()));
  }

  @Nullable CompletableFuture<?> retrieve(Object key) {
    Object boundKey = state.bindPrefix(key);
    return deferred.hasDeferredWrite(boundKey) ? null : getUnlessStaleAsync(boundKey);
  }

  private CompletableFuture<@Nullable ValueWrapper> getUnlessStaleAsync(Object boundKey) {
    OutboxDeliveries.await();
    return cache
        .lookupAsync(boundKey)
        .handle((found, failure) -> {
          if (failure == null) {
            return toWrapper(found);
          }
          if (FutureErrors.unwrap(failure) instanceof StoreException) {
            return null;
          }
          throw new CompletionException(FutureErrors.unwrap(failure));
        });
  }
}
