/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** Wraps the caches of a {@code CachePut} operation, so that the interceptor knows their puts. */
record HookedCache(Cache target, CachedCall cachePutCall) implements Cache {
  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    return target.get(key, loader);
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
