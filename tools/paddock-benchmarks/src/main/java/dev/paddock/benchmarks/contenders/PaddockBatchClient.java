/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import dev.paddock.Cache;
import dev.paddock.CacheAside;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Uses Paddock's own cache, and a cache-aside in Spring. */
public final class PaddockBatchClient implements BatchClient {
  private final Paddock paddock;
  private final Cache<String, byte[]> cache;
  private final AnnotationConfigApplicationContext context;
  private final CacheAside<String, String> aside;

  public PaddockBatchClient(String uri) {
    paddock = PaddockReader.connect(LettuceRedis.connect(uri));
    cache = paddock.cache("batch", Codecs.bytes()).build();
    context =
        AnnotatedReader.start(
            uri,
            RedisCacheConfiguration.defaultCacheConfig(),
            Map.of(),
            AnnotatedReader.Service.class,
            List.of(PaddockAutoConfiguration.class));
    var template = new StringRedisTemplate(context.getBean(RedisConnectionFactory.class));
    aside = context.getBean(CacheAsideFactory.class).create("aside", template);
  }

  @Override
  public int getAll(List<String> keys) {
    int[] loaded = {0};
    cache.getAll(
        keys,
        (missing, loading) -> {
          Map<String, byte[]> rows = new HashMap<>();
          missing.forEach(key -> rows.put(key, Payload.value()));
          loaded[0] += rows.size();
          return rows;
        });
    return loaded[0];
  }

  @Override
  public void invalidateAll(List<String> keys) {
    cache.invalidateAll(keys);
  }

  @Override
  public void deleteAll(List<String> keys) {
    aside.deleteAll(keys);
  }

  @Override
  public void close() {
    context.close();
    paddock.close();
  }
}
