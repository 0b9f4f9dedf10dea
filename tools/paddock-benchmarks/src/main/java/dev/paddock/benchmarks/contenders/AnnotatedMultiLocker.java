/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import java.util.List;
import java.util.Map;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;

/** Locks several keys by calling a {@code @Leased} method. */
public final class AnnotatedMultiLocker implements MultiLocker {
  private final ConfigurableApplicationContext context;
  private final Service service;

  static class Service {
    @Leased(value = "seat", eachKey = "#p0", waitTime = "10s")
    public void book(List<Integer> keys, Runnable work) {
      work.run();
    }
  }

  public AnnotatedMultiLocker(String uri) {
    context =
        AnnotatedReader.start(
            uri,
            RedisCacheConfiguration.defaultCacheConfig(),
            Map.of(),
            Service.class,
            List.of(PaddockAutoConfiguration.class));
    service = context.getBean(Service.class);
  }

  @Override
  public void runLocked(List<Integer> keys, Runnable work) {
    service.book(keys, work);
  }

  @Override
  public String lockPattern() {
    return "pdk:lease:*:seat:*";
  }

  @Override
  public void close() {
    context.close();
  }
}
