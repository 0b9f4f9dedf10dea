/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.RecursiveLoadException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheErrorHandler;

/**
 * Adapts a Paddock cache to Spring's {@link Cache} interface. It runs blocking loads itself, so
 * that nested loads need no further stack frames, and delegates the other operations.
 *
 * <p>A load that fails or times out throws {@link ValueRetrievalException}, because a lenient
 * {@link CacheErrorHandler} would swallow any other type and let every caller run the method. A
 * Redis outage does not fail reads.
 */
public final class OwnCache implements Cache, OwnCacheMarker {
  private final dev.paddock.Cache<Object, Object> cache;
  private final dev.paddock.Cache<Object, Object> nativeCache;
  final OwnCacheState state;
  private final OwnCacheReads reads;
  final OwnCacheAsyncLoads asyncLoads;
  private final OwnCachePuts puts;
  private final OwnCacheEvictions evictions;

  OwnCache(OwnCacheState state) {
    this.state = state;
    this.cache = state.cache();
    this.nativeCache = new NativeCache(state);
    DeferredWrites deferred = new DeferredWrites(state);
    this.reads = new OwnCacheReads(cache, state, deferred);
    this.asyncLoads = new OwnCacheAsyncLoads(cache, state, reads);
    this.puts = new OwnCachePuts(this, cache, state, deferred);
    this.evictions = new OwnCacheEvictions(this, cache, state, reads, deferred);
  }

  @Override
  public String getName() {
    return state.name();
  }

  @Override
  public Object getNativeCache() {
    state.disableCachingIfRequired();
    return nativeCache;
  }

  @Override
  public @Nullable ValueWrapper get(Object key) {
    return reads.get(key);
  }

  @Override
  @SuppressWarnings("unchecked") // The value's class is checked below.
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    if (type != null) {
      state.codec().allowClass(type);
    }
    ValueWrapper found = get(key);
    Object value = found == null ? null : found.get();
    if (value != null && type != null && !type.isInstance(value)) {
      throw new IllegalStateException(
          "cache \""
              + getName()
              + "\" holds a value of "
              + value.getClass().getName()
              + " for this key, not of "
              + type.getName());
    }
    return (T) value;
  }

  @Override
  @SuppressWarnings("unchecked") // The caller knows what its loader returns.
  public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
    OutboxDeliveries.await();
    if (!state.mayStoreLoad()
        && !(state.outbox().checksForChanges()
            && state.transactionPolicy().mayStoreAfterOutboxCheck(cache.configuration()))) {
      ValueWrapper found = get(key);
      if (found != null) {
        return (T) found.get();
      }
      state.transactionPolicy().warnNotStored();
      return loadUnshared(key, valueLoader);
    }
    if (ActiveLoad.skipsProtection(cache)) {
      ValueWrapper found = get(key);
      T value = found == null ? callLoader(key, valueLoader) : (T) found.get();
      if (found == null) {
        puts.storeUnlessLoading(key, value);
      }
      return value;
    }
    Claimant claimant = LoaderWrappers.claimantOf(valueLoader);
    Object boundKey = state.bindPrefix(key);
    CacheLoad load = state.newLoad(key, boundKey);
    Callable<?> source =
        state.prefixGuard() == null
            ? LoaderWrappers.withThreadLocals(valueLoader, state.decorator().get().orElse(null))
            : state.prefixGuard().guard(boundKey, valueLoader);
    try {
      Object answer =
          cache.get(
              boundKey,
              new LoaderWrappers.EngineBlockingLoader(
                  (k, context) -> load.copyForStorage(callLoaderCatchingVeto(source), context),
                  claimant,
                  source),
              state.options());
      if (answer instanceof VetoedResult vetoed) {
        throw new ValueRetrievalException(key, valueLoader, vetoed);
      }
      return (T) state.resultForCaller(load, answer);
    } catch (RecursiveLoadException e) {
      return loadUnshared(key, valueLoader);
    } catch (LoadFailedException e) {
      throw new ValueRetrievalException(key, valueLoader, CacheLoad.causeOf(e));
    } catch (FillTimeoutException | TooManyLoadsException e) {
      throw new ValueRetrievalException(key, valueLoader, e);
    }
  }

  private static @Nullable Object callLoaderCatchingVeto(Callable<?> valueLoader) throws Exception {
    try {
      return CacheLoad.withoutNullMarker(valueLoader.call());
    } catch (VetoedResult vetoed) {
      return vetoed;
    }
  }

  private <T> @Nullable T loadUnshared(Object key, Callable<T> valueLoader) {
    try {
      return UnsharedEntry.<@Nullable T>callWithinLoadLimit(
          cache, () -> callLoader(key, valueLoader));
    } catch (FillTimeoutException | TooManyLoadsException | PaddockInterruptedException e) {
      throw new ValueRetrievalException(key, valueLoader, e);
    }
  }

  private static <T> @Nullable T callLoader(Object key, Callable<T> valueLoader) {
    try {
      return valueLoader.call();
    } catch (Exception e) {
      throw new ValueRetrievalException(key, valueLoader, e);
    }
  }

  @Override
  public @Nullable CompletableFuture<?> retrieve(Object key) {
    return reads.retrieve(key);
  }

  @Override
  @SuppressWarnings("unchecked") // The caller knows what its loader returns.
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
    var retriever = asyncLoads.prepareAsyncGet(key);
    Supplier<CompletableFuture<Object>> loader =
        new LoaderWrappers.SpringAsyncLoader(
            () -> (CompletableFuture<Object>) valueLoader.get(),
            LoaderWrappers.claimantOf(valueLoader));
    CompletableFuture<?> subscribed = ReactorContextInterceptor.whenSubscribed();
    return (CompletableFuture<T>)
        (subscribed.isDone()
            ? retriever.apply(loader)
            : subscribed.thenCompose(context -> retriever.apply(loader)));
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    puts.put(key, value);
  }

  /** Stores immediately, even in a transaction, as the caller must learn if the key was absent. */
  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    if (value != null) {
      state.codec().allowClass(value.getClass());
    }
    return puts.putIfAbsent(key, value);
  }

  @Override
  public void evict(Object key) {
    evictions.evict(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return evictions.evictIfPresent(key);
  }

  @Override
  public void clear() {
    evictions.clear();
  }

  @Override
  public boolean invalidate() {
    return evictions.invalidate();
  }

  @Override
  public String toString() {
    return "OwnCache[" + getName() + "]";
  }
}
