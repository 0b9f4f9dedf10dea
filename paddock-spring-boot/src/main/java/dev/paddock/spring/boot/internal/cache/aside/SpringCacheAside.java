/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.ValuePolicy;
import dev.paddock.internal.cache.aside.BulkGet;
import dev.paddock.spring.boot.internal.cache.load.CallTrace;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheErrorHandler;

/**
 * A cache-aside on a Spring cache. Its writes are the cache's own, which Paddock protects at the
 * cache writer.
 */
final class SpringCacheAside<K, V> implements CacheAside<K, V> {
  private final Cache cache;
  private final Runnable adoptCache;
  private final Supplier<CallTrace> traceSupplier;
  private final Supplier<CacheErrorHandler> errorHandler;

  /**
   * Creates the cache-aside.
   *
   * @param adoptCache runs before each call, because a cache cannot be adopted during startup
   */
  SpringCacheAside(
      Cache cache,
      Runnable adoptCache,
      Supplier<CallTrace> traceSupplier,
      Supplier<CacheErrorHandler> errorHandler) {
    this.cache = cache;
    this.adoptCache = adoptCache;
    this.traceSupplier = traceSupplier;
    this.errorHandler = errorHandler;
  }

  private Cache adoptedCache() {
    adoptCache.run();
    return cache;
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T get(K key, ValueLoader<T, E> loader)
      throws E {
    Class<?> callSite = requireNonNull(loader, "loader").getClass();
    BulkValueLoader<K, T, E> one =
        _ -> Collections.<K, @Nullable T>singletonMap(key, loader.load());
    return read(List.of(requireNonNull(key, "key")), callSite, one).get(key);
  }

  @Override
  public <T extends V, E extends Exception> Map<K, T> getAll(
      Collection<? extends K> keys, BulkValueLoader<K, T, E> loader) throws E {
    return read(keys, requireNonNull(loader, "loader").getClass(), loader);
  }

  private <T, E extends Exception> Map<K, T> read(
      Collection<? extends K> keys, Class<?> callSite, BulkValueLoader<K, T, E> loader) throws E {
    return BulkGet.getAll(
        keys, new SpringCachePage<>(adoptedCache(), callSite, traceSupplier, errorHandler), loader);
  }

  @Override
  public void put(K key, V value) {
    adoptedCache().put(requireNonNull(key, "key"), requireNonNull(value, "value"));
  }

  @Override
  public void delete(K key) {
    adoptedCache().evict(requireNonNull(key, "key"));
  }

  @Override
  public void deleteAll(Collection<? extends K> keys) {
    List.copyOf(requireNonNull(keys, "keys")).forEach(this::delete);
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T get(
      K key, Duration timeToLive, ValueLoader<T, E> loader) {
    throw newTtlException("get");
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T getWith(
      K key, ValuePolicy<T> policy, ValueLoader<T, E> loader) {
    throw newTtlException("get");
  }

  @Override
  public <T extends V, E extends Exception> Map<K, T> getAll(
      Collection<? extends K> keys, Duration timeToLive, BulkValueLoader<K, T, E> loader) {
    throw newTtlException("getAll");
  }

  @Override
  public void put(K key, V value, Duration timeToLive) {
    throw newTtlException("put");
  }

  private UnsupportedOperationException newTtlException(String method) {
    return new UnsupportedOperationException(
        "the Spring cache %s decides what is stored and for how long, so call %s without a TTL or policy"
            .formatted(cache.getName(), method));
  }

  @Override
  public void deleteMatching(K pattern) {
    throw new UnsupportedOperationException(
        "the Spring cache %s builds its own Redis keys, so call deleteAll, or clear that cache"
            .formatted(cache.getName()));
  }
}
