/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside.BulkValueLoader;
import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.BulkClaimLoop;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@code getAll}. It reads a chunk of keys, loads the missing ones that it is granted,
 * waits for the rest, and then starts the next chunk. Confined to the calling thread.
 */
public final class BulkGet<K, V, E extends Exception> {
  /** Bounds the size of a command and of a query, and the number of leases held at a time. */
  private static final int CHUNK_SIZE = 500;

  /** Reads the keys of one call, through a Redis client or a Spring cache. */
  public interface Page<K, V> {
    /** Reads distinct keys, and returns their outcomes in the same order. */
    List<KeyRead<V>> read(List<K> keys);

    /** Runs the loader of claimed keys, inside a tracing span if there is one. */
    <T, E extends Exception> @Nullable T trace(Protector protector, ValueLoader<T, E> loader)
        throws E;

    /** Returns the counters of observe mode, or null if the last read was not measured. */
    @Nullable ObserveModeStats observeStats();

    PageOutage outage();
  }

  /**
   * The keys that can be loaded together. A cache decorator may spread its keys over engines. A
   * refresh is kept apart from the misses, because its failure must not fail the call.
   */
  private record Group(Protector protector, boolean refresh) {}

  private final Page<K, V> page;
  private final BulkValueLoader<K, ? extends V, E> loader;

  /** Holds every key from the start, which keeps the caller's order. */
  private final Map<K, @Nullable V> values;

  private BulkGet(
      Collection<? extends K> keys, Page<K, V> page, BulkValueLoader<K, ? extends V, E> loader) {
    this.page = page;
    this.loader = loader;
    this.values = LinkedHashMap.newLinkedHashMap(requireNonNull(keys, "keys").size());
    keys.forEach(key -> values.put(requireNonNull(key, "key"), null));
  }

  /** Implements {@link dev.paddock.CacheAside#getAll}. */
  @SuppressWarnings({"unchecked", "NullAway"}) // The cast is the caller's, and no null is left.
  public static <K, V, T extends V, E extends Exception> Map<K, T> getAll(
      Collection<? extends K> keys, Page<K, V> page, BulkValueLoader<K, T, E> loader) throws E {
    BulkGet<K, V, E> get = new BulkGet<>(keys, page, loader);
    List<K> distinct = new ArrayList<>(get.values.keySet());
    for (int from = 0; from < distinct.size(); from += CHUNK_SIZE) {
      get.getChunk(distinct.subList(from, Math.min(distinct.size(), from + CHUNK_SIZE)));
    }
    get.values.values().removeIf(value -> value == null);
    return Collections.unmodifiableMap((Map<K, T>) get.values);
  }

  private void getChunk(List<K> keys) throws E {
    List<KeyRead<V>> reads = page.read(keys);
    Map<K, KeyRead.Unprotected<V>> unprotected = new LinkedHashMap<>();
    Map<Group, Map<K, KeyRead.Claimed<V>>> groups = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      K key = keys.get(i);
      switch (reads.get(i)) {
        case KeyRead.Hit<V> hit -> values.put(key, hit.value());
        case KeyRead.Unprotected<V> miss -> unprotected.put(key, miss);
        case KeyRead.Claimed<V> claimed ->
            groups
                .computeIfAbsent(
                    new Group(claimed.loop().protector(), claimed.loop().isRefresh()),
                    _ -> new LinkedHashMap<>())
                .put(key, claimed);
      }
    }
    if (!unprotected.isEmpty()) {
      loadUnprotected(unprotected);
    }
    for (Map.Entry<Group, Map<K, KeyRead.Claimed<V>>> group : groups.entrySet()) {
      loadOrWait(group.getKey().protector(), group.getValue());
    }
  }

  private void loadUnprotected(Map<K, KeyRead.Unprotected<V>> misses) throws E {
    Map<K, @Nullable V> results =
        requireNonNull(UnprotectedGet.load(() -> callLoader(misses.keySet()), page.observeStats()));
    values.putAll(results);
    results.forEach((key, value) -> requireNonNull(misses.get(key)).store().accept(value));
  }

  private void loadOrWait(Protector protector, Map<K, KeyRead.Claimed<V>> keys) throws E {
    Map<K, ClaimLoop<V>> loops = new LinkedHashMap<>();
    keys.forEach((key, claimed) -> loops.put(key, claimed.loop()));
    if (values.size() > 1) {
      loops.values().forEach(ClaimLoop::markReadWithOtherKeys);
    }
    try (BulkClaimLoop<K, V> claims = new BulkClaimLoop<>(loops, true)) {
      while (!claims.isDone()) {
        Map<K, ActiveLoad> loads = claims.advance();
        if (loads.isEmpty()) {
          claims.await();
        } else {
          loadAndStore(protector, keys, loads, claims);
        }
      }
      values.putAll(claims.values());
    } catch (ClaimLoop.SharedFailureException shared) {
      throw AsideRead.<E>unwrap(shared, protector);
    }
  }

  private void loadAndStore(
      Protector protector,
      Map<K, KeyRead.Claimed<V>> keys,
      Map<K, ActiveLoad> loads,
      BulkClaimLoop<K, V> claims)
      throws E {
    Map<K, KeyRead.Storer<V>> storers = new LinkedHashMap<>();
    loads.forEach(
        (key, load) -> storers.put(key, requireNonNull(keys.get(key)).beforeLoad().apply(load)));
    Map<K, @Nullable V> results;
    try {
      results =
          ActiveLoad.<Map<K, @Nullable V>, E>runTogether(
              List.copyOf(loads.values()),
              () -> page.trace(protector, () -> callLoader(loads.keySet())));
    } catch (Throwable e) {
      if (!claims.onFailed(e, Thread.currentThread().isInterrupted()).join()) {
        throw e;
      }
      ClaimLoop.keepInterrupt(e);
      return;
    }
    claims.releasePermit();
    store(results, storers, claims.maxConcurrentFills());
    claims.onLoaded(results).join();
  }

  /**
   * Stores the results concurrently. A lease is no longer renewed once its fill has started, so no
   * more fills start than the client can send without queueing them.
   */
  private void store(
      Map<K, @Nullable V> results, Map<K, KeyRead.Storer<V>> storers, int maxConcurrent) {
    Queue<CompletableFuture<?>> started = new ArrayDeque<>();
    results.forEach((key, value) -> {
      if (started.size() == maxConcurrent) {
        started.remove().join();
      }
      if (!page.outage().skipsWrites()) {
        started.add(requireNonNull(storers.get(key)).store(value).thenAccept(this::afterStore));
      }
    });
    started.forEach(CompletableFuture::join);
  }

  private void afterStore(boolean redisIsUp) {
    if (!redisIsUp) {
      page.outage().onWriteFailed();
    }
  }

  /**
   * Calls the loader, and returns the results to store. A key that it leaves out gets no null,
   * because a cached method that shares the key may never store one, and nothing would evict it.
   */
  private Map<K, @Nullable V> callLoader(Set<K> keys) throws E {
    Map<? extends K, ? extends @Nullable V> loaded =
        requireNonNull(
            loader.load(Collections.unmodifiableSet(keys)),
            "the loader returned null: return an empty map if the source has no values");
    Map<K, @Nullable V> results = new LinkedHashMap<>();
    List<K> omitted = new ArrayList<>();
    for (K key : keys) {
      V value = loaded.get(key);
      if (value != null || loaded.containsKey(key)) {
        results.put(key, value);
      } else {
        omitted.add(key);
      }
    }
    if (!omitted.isEmpty()) {
      checkKeyClasses(omitted, loaded.keySet());
    }
    return results;
  }

  /** Throws if the loader has returned a key as another class, such as an Integer for a Long. */
  private void checkKeyClasses(List<K> omitted, Set<? extends K> returned) {
    Map<String, K> omittedByText = new HashMap<>();
    omitted.forEach(key -> omittedByText.put(String.valueOf(key), key));
    for (K key : returned) {
      K asked = key == null ? null : omittedByText.get(key.toString());
      if (asked != null && asked.getClass() != key.getClass()) {
        throw new IllegalStateException(
            "the loader returned a key as "
                + key.getClass().getName()
                + ", but was asked for a "
                + asked.getClass().getName()
                + ": return the keys that it was given");
      }
    }
  }
}
