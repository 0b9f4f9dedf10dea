/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Caches as applications write them. Nothing here knows of Paddock. */
final class HomeMade {
  private HomeMade() {}

  static class Manager implements CacheManager {
    private final Map<String, Cache> caches = new ConcurrentHashMap<>();
    private final Function<String, Cache> factory;

    Manager(Function<String, Cache> factory) {
      this.factory = factory;
    }

    @Override
    public Cache getCache(String name) {
      return caches.computeIfAbsent(name, factory);
    }

    @Override
    public Collection<String> getCacheNames() {
      return caches.keySet();
    }
  }

  /** Loads under one lock for all keys, as many home-made caches do. */
  abstract static class Base extends AbstractValueAdaptingCache {
    private final String name;
    private final ReentrantLock lock = new ReentrantLock();

    Base(String name) {
      super(true);
      this.name = name;
    }

    @Override
    public String getName() {
      return name;
    }

    @Override
    public Object getNativeCache() {
      throw new UnsupportedOperationException();
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> T get(Object key, Callable<T> loader) {
      lock.lock();
      try {
        ValueWrapper found = get(key);
        if (found != null) {
          return (T) found.get();
        }
        T value = loader.call();
        put(key, value);
        return value;
      } catch (Exception e) {
        throw new ValueRetrievalException(key, loader, e);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Keeps each tenant's values in a map, which stands for a store other than Redis. */
  static class InMap extends Base {
    private record Key(String cache, String tenant, Object key) {}

    private final Map<Object, Object> values;

    InMap(String name, Map<Object, Object> values) {
      super(name);
      this.values = values;
    }

    private Key key(Object key) {
      return new Key(getName(), Library.TENANT.get(), key);
    }

    @Override
    protected Object lookup(Object key) {
      return values.get(key(key));
    }

    @Override
    public void put(Object key, Object value) {
      values.put(key(key), toStoreValue(value));
    }

    @Override
    public void evict(Object key) {
      values.remove(key(key));
    }

    @Override
    public void clear() {
      values.keySet().removeIf(key -> ((Key) key).cache.equals(getName()));
    }
  }

  /** Keeps its values in one Redis hash. */
  static class InHash extends Base {
    private final RedisTemplate<String, Object> redis = new RedisTemplate<>();

    InHash(String name, RedisConnectionFactory factory) {
      super(name);
      redis.setConnectionFactory(factory);
      redis.setKeySerializer(RedisSerializer.string());
      redis.afterPropertiesSet();
    }

    @Override
    protected Object lookup(Object key) {
      return redis.opsForHash().get(getName(), key);
    }

    @Override
    public void put(Object key, Object value) {
      redis.opsForHash().put(getName(), key, toStoreValue(value));
    }

    @Override
    public void evict(Object key) {
      redis.opsForHash().delete(getName(), key);
    }

    @Override
    public void clear() {
      redis.delete(getName());
    }
  }

  /** Caffeine in front of a shared cache. */
  static class TwoLevel extends Base {
    private final Cache near = new CaffeineCache("near", Caffeine.newBuilder().build());
    private final Cache far;

    TwoLevel(Cache far) {
      super(far.getName());
      this.far = far;
    }

    @Override
    protected Object lookup(Object key) {
      ValueWrapper found = near.get(key);
      if (found == null && (found = far.get(key)) != null) {
        near.put(key, found.get());
      }
      return found == null ? null : toStoreValue(found.get());
    }

    @Override
    public void put(Object key, Object value) {
      far.put(key, value);
      near.put(key, value);
    }

    @Override
    public void evict(Object key) {
      far.evict(key);
      near.evict(key);
    }

    @Override
    public void clear() {
      far.clear();
      near.clear();
    }
  }
}
