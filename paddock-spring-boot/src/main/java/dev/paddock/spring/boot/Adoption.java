/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.StoreException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Adopts the application's Redis caches by putting an {@link AdoptedWriter} in front of their
 * writers. Managers and caches remain the application's own objects.
 */
final class Adoption implements AutoCloseable {
  private static final Log log = LogFactory.getLog(Adoption.class);
  private static final int MAX_FACTORIES = 64;

  private final PaddockProperties properties;
  private final Function<RedisConnectionFactory, AdoptedStore> opener;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<RedisConnectionFactory, AdoptedStore> stores = new ConcurrentHashMap<>();
  private final Map<RedisCacheWriter, RedisCacheWriter> proxies = weakMap();
  private final Map<Cache, Boolean> inspected = weakMap();
  private final Map<Class<?>, String> refusals = new ConcurrentHashMap<>();
  private volatile boolean closed;
  private Consumer<AdoptedStore> onOpened = store -> {};

  Adoption(PaddockProperties properties, Function<RedisConnectionFactory, AdoptedStore> opener) {
    this.properties = properties;
    this.opener = opener;
  }

  private static <K, V> Map<K, V> weakMap() {
    return new ConcurrentReferenceHashMap<>(16, ConcurrentReferenceHashMap.ReferenceType.WEAK);
  }

  /** Adopts a cache that a method is about to use, in case its manager was not found at startup. */
  void inspect(Cache cache) {
    if (!inspected.containsKey(cache)) {
      adopt(cache);
      inspected.put(cache, true);
    }
  }

  /** Adopts everything behind a cache manager, resolver or cache. */
  void adopt(@Nullable Object root) {
    if (!AdoptedOptions.adoptsAny(properties)) {
      return;
    }
    for (CacheGraph.WriterField found : new CacheGraph(root).writerFields()) {
      if (!AdoptedWriter.isProxy(found.writer()) && refusal(found.writer()) == null) {
        replace(found);
      }
    }
  }

  private void replace(CacheGraph.WriterField found) {
    RedisCacheWriter writer = found.writer();
    lock.lock();
    try {
      if (closed) {
        return;
      }
      RedisCacheWriter proxy = proxies.get(writer);
      if (proxy == null) {
        proxy = new AdoptedWriter(writer, store(writer), found.owner()).proxy();
        proxies.put(writer, proxy);
      }
      if (found.field().getType().isInstance(proxy)) {
        found.field().set(found.owner(), proxy);
      }
    } catch (InvalidPropertyException | StoreException e) {
      // A StoreException gets here only with paddock.require-redis.
      throw e;
    } catch (IllegalAccessException | RuntimeException | LinkageError e) {
      String reason = writer.getClass().getName() + " cannot be adopted: " + e.getMessage();
      if (refusals.put(writer.getClass(), reason) == null) {
        log.warn(reason + ". Its caches work as before, without stampede protection.");
      }
    } finally {
      lock.unlock();
    }
  }

  private AdoptedStore store(RedisCacheWriter writer) {
    RedisConnectionFactory factory =
        new CacheGraph(writer)
            .all(RedisConnectionFactory.class)
            .findAny()
            .orElseThrow(
                () ->
                    new IllegalStateException(
                        "it holds no RedisConnectionFactory or RedisTemplate"));
    AdoptedStore store = stores.get(factory);
    if (store == null) {
      if (stores.size() >= MAX_FACTORIES) {
        throw new IllegalStateException(
            "more than " + MAX_FACTORIES + " connection factories are in use");
      }
      store = opener.apply(factory);
      try {
        onOpened.accept(store);
      } catch (RuntimeException e) {
        store.close();
        throw e;
      }
      stores.put(factory, store);
    }
    return store;
  }

  /** Returns why a writer could not be adopted, or null. */
  @Nullable String refusal(RedisCacheWriter writer) {
    return refusals.get(writer.getClass());
  }

  /** Runs an action for each store, including those that are opened later. */
  void forEveryStore(Consumer<AdoptedStore> action) {
    lock.lock();
    try {
      onOpened = action;
      stores.values().forEach(action);
    } finally {
      lock.unlock();
    }
  }

  List<AdoptedStore> stores() {
    return List.copyOf(stores.values());
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      stores.values().forEach(AdoptedStore::close);
    } finally {
      lock.unlock();
    }
  }
}
