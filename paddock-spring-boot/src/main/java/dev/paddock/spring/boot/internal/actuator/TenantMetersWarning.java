/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.CacheAliases;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;

/**
 * Warns once if many tenants' caches have their own meters. It listens to the meter registry, so it
 * adds no work to cache calls and ignores meters that a {@code MeterFilter} has denied or merged.
 */
final class TenantMetersWarning {
  private static final Log log = Logs.of(TenantMetersWarning.class);

  /** The number of caches that triggers the warning. Together they have about 4,000 time series. */
  private static final int CACHE_THRESHOLD = 16;

  private final CacheAliases aliases;
  private final Set<String> cacheTags = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean warned = new AtomicBoolean();

  TenantMetersWarning(CacheAliases aliases) {
    this.aliases = aliases;
  }

  void watch(MeterRegistry registry) {
    registry.config().onMeterAdded(this::onMeter);
    registry.forEachMeter(this::onMeter);
  }

  private void onMeter(Meter meter) {
    if (!warned.get() && meter.getId().getName().equals("paddock.load")) {
      String cache = meter.getId().getTag("cache");
      if (cache != null && cacheTags.add(cache)) {
        warnIfTooMany();
      }
    }
  }

  private void warnIfTooMany() {
    Map<String, Long> tenantsByCache =
        aliases
            .namesWithoutProperties()
            .filter(name -> cacheTags.contains(CacheOptions.engineCacheName(name)))
            .collect(groupingBy(aliases::reportedName, TreeMap::new, counting()));
    // Skip caches that map to a single name, as with a fixed prefix: they have no meters to merge.
    tenantsByCache.values().removeIf(tenants -> tenants == 1);
    long caches = tenantsByCache.values().stream().mapToLong(Long::longValue).sum();
    if (caches < CACHE_THRESHOLD || warned.getAndSet(true)) {
      return;
    }
    String message =
        caches
            + " renamed caches, such as those of tenants, have their own meters, with about 260"
            + " time series each. To merge them, set any property for the name in the annotation,"
            + " for example "
            + tenantsByCache.keySet().stream()
                .map(name -> Logs.escape(CacheOptions.propertyName(name, "adopt=true")))
                .collect(joining(" and "))
            + ". The tenants keep their own values, but then share the cache's limits and its"
            + " protection switch.";
    // Log on another thread, because the registry holds its lock while it calls listeners.
    var _ = CompletableFuture.runAsync(() -> log.warn(message));
  }
}
