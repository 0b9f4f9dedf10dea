/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.ValuePolicy;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

public final class DefaultCacheAside<K, V> implements CacheAside<K, V> {
  private static final Duration MIN_TTL = Duration.ofMillis(1);

  private static final ValuePolicy<Object> ACCEPT_ALL = ValuePolicy.of(Object.class);

  private final Function<K, AsideKey<V>> keyFactory;

  public DefaultCacheAside(Function<K, AsideKey<V>> keyFactory) {
    this.keyFactory = keyFactory;
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T get(
      K key, Duration timeToLive, ValueLoader<T, E> loader) throws E {
    return read(key, ACCEPT_ALL, requireNonNull(timeToLive, "timeToLive"), loader);
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T get(K key, ValueLoader<T, E> loader)
      throws E {
    return read(key, ACCEPT_ALL, null, loader);
  }

  @Override
  public <T extends V, E extends Exception> @Nullable T getWith(
      K key, ValuePolicy<T> policy, ValueLoader<T, E> loader) throws E {
    return read(key, requireNonNull(policy, "policy"), null, loader);
  }

  @SuppressWarnings("unchecked") // Hand-written cache-aside code needs the same cast.
  private <T extends V, E extends Exception> @Nullable T read(
      K key, ValuePolicy<? super T> policy, @Nullable Duration timeToLive, ValueLoader<T, E> loader)
      throws E {
    requireNonNull(loader, "loader");
    AsideKey<V> asideKey = newKeyToRead(key, policy, timeToLive);
    UnprotectedMode mode = asideKey.unprotectedMode();
    return (T)
        (mode == null
            ? new AsideRead<>(asideKey, loader.getClass()).get(loader)
            : new UnprotectedGet<>(asideKey, mode.stats()).get(loader));
  }

  @Override
  public <T extends V, E extends Exception> Map<K, T> getAll(
      Collection<? extends K> keys, Duration timeToLive, BulkValueLoader<K, T, E> loader) throws E {
    return readAll(keys, requireNonNull(timeToLive, "timeToLive"), loader);
  }

  @Override
  public <T extends V, E extends Exception> Map<K, T> getAll(
      Collection<? extends K> keys, BulkValueLoader<K, T, E> loader) throws E {
    return readAll(keys, null, loader);
  }

  private <T extends V, E extends Exception> Map<K, T> readAll(
      Collection<? extends K> keys, @Nullable Duration timeToLive, BulkValueLoader<K, T, E> loader)
      throws E {
    AsidePage<K, V> page =
        new AsidePage<>(
            key -> newKeyToRead(key, ACCEPT_ALL, timeToLive),
            requireNonNull(loader, "loader").getClass());
    return BulkGet.getAll(keys, page, loader);
  }

  @SuppressWarnings("unchecked") // The policy tests a value's type before it uses the value.
  private AsideKey<V> newKeyToRead(K key, ValuePolicy<?> policy, @Nullable Duration timeToLive) {
    AsideKey<V> asideKey = newAsideKey(key);
    asideKey.policy = (ValuePolicy<V>) policy;
    asideKey.requestedTtl = timeToLive;
    return asideKey;
  }

  @Override
  public void put(K key, V value, Duration timeToLive) {
    new AsideWrite<>(newAsideKey(key))
        .put(requireNonNull(value, "value"), checkTimeToLive(timeToLive));
  }

  @Override
  public void put(K key, V value) {
    new AsideWrite<>(newAsideKey(key)).put(requireNonNull(value, "value"), null);
  }

  @Override
  public void delete(K key) {
    new AsideWrite<>(newAsideKey(key)).delete();
  }

  @Override
  public void deleteAll(Collection<? extends K> keys) {
    List<AsideKey<V>> all =
        requireNonNull(keys, "keys").stream().distinct().map(this::newAsideKey).toList();
    if (!all.isEmpty()) {
      new BatchDelete<>(all).run();
    }
  }

  @Override
  public void deleteMatching(K pattern) {
    new AsideWrite<>(newAsideKey(requireNonNull(pattern, "pattern"))).deleteMatching();
  }

  private AsideKey<V> newAsideKey(K key) {
    return keyFactory.apply(requireNonNull(key, "key"));
  }

  static Duration checkTimeToLive(Duration timeToLive) {
    if (requireNonNull(timeToLive, "timeToLive").compareTo(MIN_TTL) < 0) {
      throw new IllegalArgumentException("timeToLive must be at least 1 ms, is " + timeToLive);
    }
    return timeToLive;
  }
}
