/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.summary;

import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * A snapshot of what is behind a cache manager, resolver or cache. Each fact takes a pass over all
 * its caches, so it is computed once and shared by all the methods that use the source.
 */
final class CacheSource {
  final @Nullable Object root;
  final CacheGraph graph;
  final boolean hasOwnCache;
  final boolean hasManager;
  final boolean hasUnresolvedProxy;
  final boolean isInProcess;
  final @Nullable RedisCacheWriter adoptedWriter;
  private final List<RedisCacheWriter> writers;

  /** Computed on demand, because it calls managers that may work only during a request. */
  private final Supplier<Boolean> mayCreateNonRedisCaches;

  CacheSource(@Nullable Object root) {
    this.root = root;
    graph = new CacheGraph(root);
    hasOwnCache = graph.nodesOfType(OwnCacheMarker.class).findAny().isPresent();
    hasUnresolvedProxy = graph.hasUnresolvedProxy();
    isInProcess = CoordinatedCaches.isInProcess(graph);
    writers = graph.writerFields().stream().map(CacheGraph.WriterField::writer).toList();
    adoptedWriter = writers.stream().filter(AdoptedWriter::isAdopted).findFirst().orElse(null);
    List<CacheManager> managers = graph.nodesOfType(CacheManager.class).toList();
    hasManager = !managers.isEmpty();
    mayCreateNonRedisCaches =
        Beans.memoize(() -> managers.stream().anyMatch(CacheSource::isEmptyNonRedisManager));
  }

  boolean reachesRedis() {
    return hasOwnCache || !graph.writerFields().isEmpty();
  }

  boolean protectsAsyncResults() {
    return writers.stream().anyMatch(AdoptedWriter::protectsAsyncResults);
  }

  /** Guesses that a non-Redis manager creates caches on demand if it has none yet. */
  boolean mayCreateNonRedisCaches() {
    return mayCreateNonRedisCaches.get();
  }

  private static boolean isEmptyNonRedisManager(CacheManager manager) {
    return !(manager instanceof NoOpCacheManager)
        && !new CacheSource(manager).reachesRedis()
        && manager.getCacheNames().isEmpty();
  }
}
