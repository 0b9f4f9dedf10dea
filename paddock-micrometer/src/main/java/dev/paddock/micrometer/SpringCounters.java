/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;

/**
 * Publishes the standard cache meters, such as {@code cache.gets}. They use Spring Boot's tag keys,
 * because a Prometheus registry rejects meters with the same name but different tag keys.
 */
final class SpringCounters {
  private final Counter hits;
  private final Counter misses;
  private final Counter puts;
  private final Counter removals;

  SpringCounters(MeterRegistry registry, Tags tags, String cacheManager, String cache) {
    Tags all = tags.and("cache", cache, "cache.manager", cacheManager, "name", cache);
    hits = registerGetsCounter(registry, all, "hit");
    misses = registerGetsCounter(registry, all, "miss");
    puts =
        Counter.builder("cache.puts")
            .tags(all)
            .description("The number of entries added to the cache")
            .register(registry);
    removals =
        Counter.builder("cache.removals")
            .tags(all)
            .description("Cache removals")
            .register(registry);
  }

  static SpringCounters noOp(String cache) {
    return new SpringCounters(new CompositeMeterRegistry(), Tags.empty(), "", cache);
  }

  private static Counter registerGetsCounter(MeterRegistry registry, Tags tags, String result) {
    return Counter.builder("cache.gets")
        .tags(tags.and("result", result))
        .description(
            "The number of times cache lookup methods have returned a cached (hit) or uncached"
                + " (newly loaded or null) value (miss).")
        .register(registry);
  }

  void recordHit() {
    hits.increment();
  }

  void recordMiss() {
    misses.increment();
  }

  void recordPut() {
    puts.increment();
  }

  void recordRemoval() {
    removals.increment();
  }
}
