/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.intercept;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * A cache wrapper that passes {@code sync} and asynchronous lookups to the interceptor. Before
 * version 6.2, Spring sends those lookups straight to the cache. On every version, the caches of a
 * {@code CachePut} operation are wrapped too, so that the interceptor recognizes their puts.
 *
 * @param cachePutCall the call whose {@code CachePut} operation has this cache, if any
 */
record HookedCache(
    Cache target, ProtectingCacheInterceptor interceptor, @Nullable CachedCall cachePutCall)
    implements Cache {
  static Cache unwrap(Cache cache) {
    return cache instanceof HookedCache hooked ? hooked.target : cache;
  }

  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    return interceptor.getThenLoad(target, key, loader);
  }

  @Override
  public @Nullable CompletableFuture<?> retrieve(Object key) {
    return interceptor.doRetrieve(target, key);
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return interceptor.doRetrieve(target, key, loader);
  }

  @Override
  public String getName() {
    return target.getName();
  }

  @Override
  public Object getNativeCache() {
    return target.getNativeCache();
  }

  @Override
  public @Nullable ValueWrapper get(Object key) {
    return target.get(key);
  }

  @Override
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    return target.get(key, type);
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    target.put(key, value);
  }

  @Override
  public void evict(Object key) {
    target.evict(key);
  }

  @Override
  public void clear() {
    target.clear();
  }
}
