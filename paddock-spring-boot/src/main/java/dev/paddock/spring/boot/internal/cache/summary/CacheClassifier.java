/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.summary;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.Adoption;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.support.NoOpCache;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.util.ClassUtils;

/** Decides whether and how a cache or cacheable method is protected. It creates no cache. */
record CacheClassifier(
    PaddockProperties properties, Adoption adoption, CoordinatedCaches coordinatedCaches) {
  /** Classifies the cache that a manager or resolver will return for a name. */
  Verdict classifyByName(CacheSource source, String name) {
    Verdict verdict = classifyBeforeFirstCall(source, name);
    boolean onlyLocal = source.hasManager && !source.hasUnresolvedProxy && source.isInProcess;
    return verdict.equals(Verdict.UNKNOWN)
            && !onlyLocal
            && coordinatedCaches.isCoordinationRequested(name)
            && new AdoptedOptions(name, properties).isAdopted()
        ? Verdict.ADOPTED_OR_COORDINATED
        : verdict;
  }

  private Verdict classifyBeforeFirstCall(CacheSource source, String name) {
    if (!source.reachesRedis()) {
      return source.root == null
              || source.root instanceof CacheResolver
              || source.hasUnresolvedProxy
          ? Verdict.UNKNOWN
          : classify(source, name);
    }
    // Classify the cache itself if it exists, because a manager may mix Redis and other caches.
    List<CacheSource> existing =
        source.graph.cachesNamed(Cache.class, name).map(CacheSource::new).toList();
    if (existing.isEmpty()) {
      return source.mayCreateNonRedisCaches() ? Verdict.UNKNOWN : classify(source, name);
    }
    for (CacheSource cache : existing) {
      if (cache.reachesRedis()) {
        return classify(cache, name);
      }
    }
    // Only a non-Redis cache has this name. A composite or simple manager returns that cache as is.
    // Any other manager may combine that cache with a Redis cache that does not exist yet.
    return source.root instanceof CompositeCacheManager || source.root instanceof SimpleCacheManager
        ? classify(existing.get(0), name)
        : Verdict.UNKNOWN;
  }

  Verdict classifyResolved(Cache cache) {
    String name = cache.getName();
    // A mocked cache has no name.
    return name == null
        ? Verdict.unprotected("its cache has no name", false)
        : classify(new CacheSource(cache), adoption.renameDetector().configuredName(name));
  }

  Verdict classifyMethod(Verdict cacheVerdict, CacheSource source, Method method) {
    ReturnKind kind = ReturnKind.of(method);
    if (cacheVerdict.equals(Verdict.COORDINATED)) {
      return kind == ReturnKind.BLOCKING ? cacheVerdict : Verdict.ASYNC_ON_COORDINATED_CACHE;
    }
    if (cacheVerdict.equals(Verdict.ADOPTED_OR_COORDINATED)) {
      return kind == ReturnKind.BLOCKING ? cacheVerdict : Verdict.UNKNOWN;
    }
    boolean supported =
        !cacheVerdict.equals(Verdict.ADOPTED)
            || kind == ReturnKind.BLOCKING
            || kind == ReturnKind.UNSUPPORTED
            || source.protectsAsyncResults();
    return supported ? cacheVerdict : Verdict.UNSUPPORTED_CALL;
  }

  private Verdict classify(CacheSource source, String name) {
    if (source.hasOwnCache) {
      return Verdict.OWN;
    }
    if (!new AdoptedOptions(name, properties).isAdopted()) {
      return Verdict.unprotected(
          "adoption is switched off for cache "
              + name
              + ". "
              + CacheOptions.propertyName(name, "protection=off")
              + " would keep its TTL and jitter",
          false);
    }
    if (source.root instanceof NoOpCacheManager || source.root instanceof NoOpCache) {
      return Verdict.unprotected("caching is switched off", false);
    }
    if (source.isInProcess) {
      return Verdict.unprotected("cache " + name + " is in this process only", false);
    }
    if (source.adoptedWriter != null) {
      // Do not warn if opening the cache failed, because that was already logged.
      return name.isEmpty() || AdoptedWriter.handlesCache(source.adoptedWriter, name)
          ? Verdict.ADOPTED
          : Verdict.unprotected("cache " + name + " could not be opened", false);
    }
    if (coordinatedCaches.isCoordinationRequested(name)) {
      return Verdict.COORDINATED;
    }
    if (source.graph.writerFields().isEmpty()) {
      boolean declined =
          CacheOptions.get(name, properties, CacheSettings::getCoordinate).isPresent();
      return Verdict.unprotected(
          "cache "
              + name
              + " is not on Spring Data Redis: no RedisCache was found behind "
              + ClassUtils.getUserClass(requireNonNull(source.root)).getName()
              + (declined
                  ? ""
                  : ". If it is shared, set "
                      + CacheOptions.propertyName(name, "coordinate")
                      + "=true, and otherwise set it to false"),
          !declined);
    }
    // Do not warn, because the failed adoption was already logged.
    return Verdict.unprotected(
        Objects.toString(
            adoption.whyNotAdopted(source.graph.writerFields().get(0).writer()),
            "its cache writer was not adopted"),
        false);
  }
}
