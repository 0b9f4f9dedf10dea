/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.Cache;
import dev.paddock.CacheConfiguration;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.NativeCaching;
import dev.paddock.spring.boot.internal.adoption.CacheExpiry;
import dev.paddock.spring.boot.internal.adoption.CacheGraph;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.intercept.Protection;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.CacheManager;

/** Gathers the report of all caches that are in use. Creates no bean and sends no command. */
final class Reports {
  private final ConfigurableListableBeanFactory beans;
  private final CacheCounts counts;
  private final boolean processLimited;
  private final List<CacheManager> managers;

  private Reports(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    this.counts =
        Beans.existing(beans, CacheCounts.class).stream().findAny().orElseGet(CacheCounts::new);
    this.processLimited = beans.getBean(PaddockProperties.class).getMaxConcurrentLoads() != null;
    this.managers = Beans.existing(beans, CacheManager.class);
  }

  /** Returns the reports by cache name, which is escaped for Paddock's own caches. */
  static Map<String, CacheReport> of(ConfigurableListableBeanFactory beans) {
    return new Reports(beans).all();
  }

  private Map<String, CacheReport> all() {
    Map<String, String> managed = new HashMap<>();
    managers.stream()
        .filter(manager -> new CacheGraph(manager).all(NativeCaching.class).findAny().isPresent())
        .flatMap(manager -> manager.getCacheNames().stream())
        .forEach(name -> managed.put(CacheOptions.engineName(name), name));
    Map<String, CacheReport> all = new LinkedHashMap<>();
    for (Paddock paddock : Beans.existing(beans, Paddock.class)) {
      for (Cache<?, ?> cache : paddock.caches()) {
        all.putIfAbsent(cache.name(), own(paddock, cache, managed.get(cache.name())));
      }
    }
    Map<String, CacheExpiry.Known> expiries = CacheExpiry.known(managers);
    Protection.adoptedStores(beans)
        .forEach(
            store ->
                store
                    .caches()
                    .forEach(
                        cache ->
                            all.compute(
                                cache.name(),
                                (name, same) ->
                                    same != null && !same.adopted()
                                        ? same
                                        : adopted(
                                            store.paddock(),
                                            cache,
                                            expiries.get(cache.name()),
                                            same))));
    return all;
  }

  /** Properties do not apply to a cache that was built in code, which has no {@code name}. */
  private CacheReport own(Paddock paddock, Cache<?, ?> cache, @Nullable String name) {
    CacheConfiguration<?, ?> config = cache.configuration();
    Figures figures = counts.of(cache.name());
    Advice advice =
        name == null
            ? null
            : Advice.of(
                subject(name, false, cache, ProtectionMode.ON, config.timeToLive(), true), figures);
    return new CacheReport(
        paddock, cache, false, ProtectionMode.ON, CacheOptions.inForce(config), figures, advice);
  }

  /** A name has an engine for each connection factory. They share counts, but not observations. */
  private CacheReport adopted(
      Paddock paddock,
      AdoptedCache cache,
      CacheExpiry.@Nullable Known expiry,
      @Nullable CacheReport same) {
    Figures figures =
        (same == null ? counts.of(cache.engine().name()) : same.figures())
            .plus(cache.coordinator().observation().counts());
    Map<String, Object> settings = cache.options().inForce(cache.engine().configuration());
    Duration ttl = cache.options().timeToLive();
    if (ttl == null && expiry != null && expiry.timeToLive() != null) {
      ttl = expiry.timeToLive();
      settings.put("time-to-live", ttl.isZero() ? "none" : ttl.toString());
    }
    ProtectionMode mode = beans.getBean(PaddockSwitch.class).get(cache.name());
    // Paddock does not write the values of a coordinated cache, so it cannot change their TTL.
    Duration changeable = expiry == null || ttl == null || ttl.isZero() ? null : ttl;
    // The herds of an earlier observation say nothing about a cache that is protected now.
    Figures basis = mode == ProtectionMode.ON ? counts.of(cache.engine().name()) : figures;
    Advice.Subject subject =
        subject(
            cache.name(),
            true,
            cache.engine(),
            mode,
            changeable,
            expiry != null && expiry.mayRefresh());
    return new CacheReport(
        paddock, cache.engine(), true, mode, settings, figures, Advice.of(subject, basis));
  }

  private Advice.Subject subject(
      String name,
      boolean adopted,
      Cache<?, ?> engine,
      ProtectionMode mode,
      @Nullable Duration timeToLive,
      boolean mayRefresh) {
    CacheConfiguration<?, ?> config = engine.configuration();
    return new Advice.Subject(
        name,
        adopted,
        mode,
        timeToLive,
        mayRefresh && timeToLive != null && awaitsExpiries(engine, timeToLive),
        counts.wasOverloaded(engine.name()),
        limit(config, adopted));
  }

  private boolean awaitsExpiries(Cache<?, ?> engine, Duration timeToLive) {
    CacheConfiguration<?, ?> config = engine.configuration();
    Duration shortest = Duration.ofMillis((long) (timeToLive.toMillis() * (1 - config.jitter())));
    return config.earlyRefresh() == 0
        && config.earlyRefreshAt() >= 1
        && counts.reloads.awaitExpiries(engine.name(), shortest);
  }

  private Advice.Limit limit(CacheConfiguration<?, ?> config, boolean adopted) {
    if (config.loadLimit() != null) {
      return Advice.Limit.FLEET;
    }
    return (processLimited && !adopted) || config.maxConcurrentLoads() < Integer.MAX_VALUE
        ? Advice.Limit.PROCESS
        : Advice.Limit.NONE;
  }
}
