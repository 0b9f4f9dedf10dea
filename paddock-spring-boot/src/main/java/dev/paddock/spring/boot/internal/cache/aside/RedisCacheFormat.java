/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCache;

/**
 * Converts keys and values exactly as one of the application's caches does. It is a second {@code
 * RedisCache} with the same configuration, because Spring's conversions are protected methods.
 */
final class RedisCacheFormat extends RedisCache {
  private RedisCacheFormat(RedisCache cache) {
    super(cache.getName(), cache.getNativeCache(), cache.getCacheConfiguration());
  }

  /**
   * Returns null if the cache's read is more than a {@code GET} and these conversions: with
   * time-to-idle, a subclass or a decorator of the application's own.
   */
  static @Nullable RedisCacheFormat of(Cache cache) {
    Cache target =
        cache.getClass() == TransactionAwareCacheDecorator.class
            ? ((TransactionAwareCacheDecorator) cache).getTargetCache()
            : cache;
    return target.getClass() == RedisCache.class
            && target instanceof RedisCache redis
            && AdoptedWriter.isAdopted(redis.getNativeCache())
            && !redis.getCacheConfiguration().isTimeToIdleEnabled()
        ? new RedisCacheFormat(redis)
        : null;
  }

  byte[] encodeKey(Object key) {
    return serializeCacheKey(createCacheKey(key));
  }

  /** Returns null for bytes that the cache takes for a miss. */
  @Nullable ValueWrapper decodeValue(byte[] value) {
    return toValueWrapper(deserializeCacheValue(value));
  }
}
