/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.springframework.data.redis.cache.CacheStatistics;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;

/** An application's own cache writer, which does not delegate to Spring's. */
final class TemplateCacheWriter implements RedisCacheWriter {
  private final RedisTemplate<byte[], byte[]> redis = new RedisTemplate<>();

  TemplateCacheWriter(RedisConnectionFactory factory) {
    redis.setConnectionFactory(factory);
    redis.setEnableDefaultSerializer(false);
    redis.afterPropertiesSet();
  }

  @Override
  public byte[] get(String name, byte[] key) {
    return redis.opsForValue().get(key);
  }

  @Override
  public CompletableFuture<byte[]> retrieve(String name, byte[] key, Duration ttl) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void put(String name, byte[] key, byte[] value, Duration ttl) {
    redis.opsForValue().set(key, value);
  }

  @Override
  public CompletableFuture<Void> store(String name, byte[] key, byte[] value, Duration ttl) {
    throw new UnsupportedOperationException();
  }

  @Override
  public byte[] putIfAbsent(String name, byte[] key, byte[] value, Duration ttl) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void evict(String name, byte[] key) {
    redis.delete(key);
  }

  @Override
  public void clear(String name, byte[] pattern) {
    redis.delete(redis.keys(pattern));
  }

  @Override
  public void clearStatistics(String name) {}

  @Override
  public RedisCacheWriter withStatisticsCollector(CacheStatisticsCollector collector) {
    return this;
  }

  @Override
  public CacheStatistics getCacheStatistics(String name) {
    return CacheStatisticsCollector.none().getCacheStatistics(name);
  }
}
