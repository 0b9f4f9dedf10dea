/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.spring.boot.internal.manager.ManagedCaches;
import java.util.Collection;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;

/**
 * Paddock's own Spring cache manager. Each of its caches loads a key once across all instances.
 *
 * <p>A cache is created when it is first used, from {@code paddock.caches.<name>.*} and {@code
 * paddock.defaults.*}. Those with settings of their own are created at startup. {@link
 * Cache#getNativeCache()} returns the {@link dev.paddock.Cache}, which adds stale values, bulk
 * reads and refreshes.
 *
 * <p>This class is thread-safe, and does not close its {@link dev.paddock.Paddock}. While Redis is
 * down, reads run the cached method and writes throw.
 */
public final class PaddockCacheManager implements CacheManager, ApplicationContextAware {
  private final ManagedCaches caches;

  PaddockCacheManager(ManagedCaches caches) {
    this.caches = caches;
  }

  @Override
  public void setApplicationContext(ApplicationContext context) {
    caches.start(context);
  }

  /**
   * Returns a cache, and creates it if necessary.
   *
   * @param name not empty and without control characters
   * @return the cache
   * @throws IllegalArgumentException if the name is malformed
   */
  @Override
  public Cache getCache(String name) {
    return caches.getCache(name);
  }

  /**
   * Returns the names of the caches that have been created so far.
   *
   * @return the names, sorted
   */
  @Override
  public Collection<String> getCacheNames() {
    return caches.getCacheNames();
  }
}
