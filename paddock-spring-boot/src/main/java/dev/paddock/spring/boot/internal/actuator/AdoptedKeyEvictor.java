/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import static org.springframework.boot.actuate.endpoint.web.WebEndpointResponse.STATUS_BAD_REQUEST;
import static org.springframework.boot.actuate.endpoint.web.WebEndpointResponse.STATUS_NOT_FOUND;
import static org.springframework.boot.actuate.endpoint.web.WebEndpointResponse.STATUS_NO_CONTENT;
import static org.springframework.boot.actuate.endpoint.web.WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE;

import dev.paddock.StoreException;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.CacheUsage;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.RedisCache;

/**
 * Serves the endpoint's eviction of one key from an adopted cache. It goes through the
 * application's cache manager, so key prefixes and decorators apply.
 */
record AdoptedKeyEvictor(ConfigurableListableBeanFactory beans, String cacheName) {
  WebEndpointResponse<Map<String, Object>> evict(String key) {
    if (beans.getBean(ProtectionSwitch.class).aliases().isPartOfRename(cacheName)) {
      return badRequest("its manager renames this cache, and the endpoint cannot choose a tenant");
    }
    if (!hasAdoptedWriter()) {
      return badRequest("the key type of a coordinated cache or a cache-aside is unknown");
    }
    try {
      List<Cache> caches = findOrCreateCaches();
      if (caches.isEmpty()) {
        return badRequest("no CacheManager bean returns this cache");
      }
      boolean found = false;
      for (Cache cache : caches) {
        for (String each : readingsOf(key, cache)) {
          found |= hasValue(cache, each);
          // Unlike evict, evictIfPresent always waits for Redis. Ignore its result, because older
          // Spring versions always return false.
          cache.evictIfPresent(each);
        }
      }
      return found
          ? new WebEndpointResponse<>(STATUS_NO_CONTENT)
          : error(
              STATUS_NOT_FOUND,
              "the key was evicted, but had no cached value. If you expected one, give a single key."
                  + " If keys depend on a tenant, evict it in the application");
    } catch (DataAccessException | StoreException e) {
      return error(STATUS_SERVICE_UNAVAILABLE, "Redis did not confirm the eviction; try again");
    } catch (RuntimeException e) {
      return badRequest("the cache threw " + e.getClass().getName() + ", and may need a tenant");
    }
  }

  /** The report shows a key with the cache's prefix, but a key itself may also begin like that. */
  private List<String> readingsOf(String key, Cache cache) {
    Stream<String> withoutPrefix =
        new CacheGraph(cache)
            .nodesOfType(RedisCache.class)
            .map(RedisCache::getCacheConfiguration)
            .filter(configuration -> configuration != null && configuration.usePrefix())
            .map(configuration -> configuration.getKeyPrefixFor(cacheName))
            .filter(key::startsWith)
            .map(prefix -> key.substring(prefix.length()));
    return Stream.concat(Stream.of(key), withoutPrefix).distinct().toList();
  }

  private boolean hasAdoptedWriter() {
    return ProtectionContext.adoptedStores(beans)
        .flatMap(store ->
            store.caches().filter(each -> each.name().equals(cacheName)).map(store::usagesOf))
        .anyMatch(usages -> usages.contains(CacheUsage.ADOPTED));
  }

  private List<Cache> findOrCreateCaches() {
    List<CacheManager> onRedis =
        Beans.existingSingletons(beans, CacheManager.class).stream()
            .filter(manager -> !new CacheGraph(manager).writerFields().isEmpty())
            .toList();
    List<CacheManager> owners = onRedis.stream().filter(this::hasCache).toList();
    return (owners.isEmpty() ? onRedis : owners)
        .stream().map(manager -> manager.getCache(cacheName)).filter(Objects::nonNull).toList();
  }

  private boolean hasCache(CacheManager manager) {
    return new CacheGraph(manager)
        .nodesOfType(RedisCache.class)
        .anyMatch(cache -> cacheName.equals(cache.getName()));
  }

  private static boolean hasValue(Cache cache, String key) {
    try {
      return cache.get(key) != null;
    } catch (DataAccessException e) {
      throw e;
    } catch (RuntimeException unreadable) {
      return true;
    }
  }

  private static WebEndpointResponse<Map<String, Object>> badRequest(String reason) {
    return error(STATUS_BAD_REQUEST, reason + ". Evict the key in the application");
  }

  private static WebEndpointResponse<Map<String, Object>> error(int status, String message) {
    return new WebEndpointResponse<>(Map.of("error", message), status);
  }
}
