/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.Cache;
import dev.paddock.CacheConfiguration;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.actuator.CacheReport.CacheInstance;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.adopt.CacheExpiry;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.CacheUsage;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.cache.adopt.near.NearCopies;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.CacheManager;

/** Gathers the report of all caches that are in use. Creates no bean and sends no command. */
final class ReportBuilder {
  private final ConfigurableListableBeanFactory beans;
  private final StatsCollector statsCollector;
  private final ReloadTracker.Summary reloads;
  private final List<CacheManager> managers;
  private final List<CacheGraph> managerGraphs;
  private final ProtectionSwitch protectionSwitch;

  private record AdoptedInstance(AdoptedStore store, AdoptedCache cache, Set<CacheUsage> usages) {}

  private ReportBuilder(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    this.statsCollector =
        Beans.existingSingletons(beans, StatsCollector.class).stream()
            .findAny()
            .orElseGet(StatsCollector::new);
    this.reloads = statsCollector.reloadTracker.summarize();
    this.managers = Beans.existingSingletons(beans, CacheManager.class);
    this.managerGraphs = managers.stream().map(CacheGraph::new).toList();
    this.protectionSwitch = beans.getBean(ProtectionSwitch.class);
  }

  /**
   * Returns the reports by cache name. Paddock's own caches appear under their {@linkplain
   * CacheOptions#engineCacheName escaped name}. If a manager maps one cache name to several caches,
   * such as one for each tenant, they are added up under that name.
   */
  static Map<String, CacheReport> of(ConfigurableListableBeanFactory beans) {
    ReportBuilder builder = new ReportBuilder(beans);
    return builder.buildReports(builder.protectionSwitch.aliases()::reportedName);
  }

  /**
   * Returns a cache's report by its listed name or by Spring's, which may be a derived (per-tenant)
   * name. Returns null if the cache is unknown.
   */
  static @Nullable CacheReport of(ConfigurableListableBeanFactory beans, String name) {
    Map<String, CacheReport> listed = of(beans);
    if (listed.containsKey(name)) {
      return listed.get(name);
    }
    Map<String, CacheReport> all = new ReportBuilder(beans).buildReports(UnaryOperator.identity());
    return all.getOrDefault(name, all.get(CacheOptions.engineCacheName(name)));
  }

  private Map<String, CacheReport> buildReports(UnaryOperator<String> rowName) {
    Map<String, String> managed = new HashMap<>();
    managers.stream()
        .filter(manager ->
            new CacheGraph(manager).nodesOfType(OwnCacheMarker.class).findAny().isPresent())
        .flatMap(manager -> manager.getCacheNames().stream())
        .forEach(name -> managed.put(CacheOptions.engineCacheName(name), name));
    Map<String, CacheReport> all = new LinkedHashMap<>();
    for (Paddock paddock : Beans.existingSingletons(beans, Paddock.class)) {
      for (Cache<?, ?> cache : paddock.caches()) {
        all.putIfAbsent(
            cache.name(), buildOwnCacheReport(paddock, cache, managed.get(cache.name())));
      }
    }
    Map<String, CacheExpiry.ConfiguredExpiry> expiries =
        CacheExpiry.configuredExpiries(managerGraphs, rowName);
    ProtectionContext.adoptedStores(beans)
        .flatMap(store ->
            store.caches().map(cache -> new AdoptedInstance(store, cache, store.usagesOf(cache))))
        .collect(Collectors.groupingBy(each -> rowName.apply(each.cache.name())))
        .forEach((name, group) ->
            all.putIfAbsent(name, buildAdoptedReport(name, group, expiries.get(name))));
    return all;
  }

  /** Reports on one of Paddock's own caches. {@code name} is null for a cache built in code. */
  private CacheReport buildOwnCacheReport(
      Paddock paddock, Cache<?, ?> cache, @Nullable String name) {
    CacheConfiguration<?, ?> config = cache.configuration();
    List<CacheInstance> parts = List.of(new CacheInstance(paddock, cache));
    ReportStats stats = statsCollector.statsOf(cache.name());
    TuningAdvice advice =
        name == null
            ? null
            : TuningAdvice.of(
                buildProfile(name, parts, ProtectionMode.ON, config.timeToLive(), true), stats);
    return new CacheReport(
        parts,
        false,
        ProtectionMode.ON,
        CacheOptions.effectiveSettings(config),
        stats,
        List.of(),
        null,
        advice);
  }

  private CacheReport buildAdoptedReport(
      String name, List<AdoptedInstance> group, CacheExpiry.@Nullable ConfiguredExpiry expiry) {
    List<CacheInstance> parts =
        group.stream()
            .map(each -> new CacheInstance(each.store.paddock(), each.cache.engine()))
            .toList();
    ReportStats whileOn =
        parts.stream()
            .map(part -> part.engine().name())
            .distinct()
            .map(statsCollector::statsOf)
            .reduce(ReportStats::plus)
            .orElseThrow();
    ReportStats stats =
        group.stream()
            .map(each -> ReportStats.of(each.cache.protector().observeModeStats().counts()))
            .reduce(whileOn, ReportStats::plus);
    AdoptedCache cache = group.get(0).cache;
    Map<String, Object> settings = effectiveSettings(group.get(0));
    Duration ttl = cache.options().timeToLive();
    if (ttl == null && expiry != null && expiry.timeToLive() != null) {
      ttl = expiry.timeToLive();
      settings.put("time-to-live", ttl.isZero() ? "none" : ttl.toString());
    }
    ProtectionMode mode = protectionSwitch.get(name);
    // Give TTL advice only for a RedisCache (the only kind with an `expiry`) whose values expire.
    Duration changeable = expiry == null || ttl == null || ttl.isZero() ? null : ttl;
    // Once a cache is protected, counts from observe mode must not influence the advice.
    ReportStats basis = mode == ProtectionMode.ON ? whileOn : stats;
    TuningAdvice.CacheProfile profile =
        buildProfile(
            protectionSwitch.aliases().reportedName(name),
            parts,
            mode,
            changeable,
            expiry != null && expiry.supportsEarlyRefresh());
    List<NearCopies> near =
        group.stream().map(each -> each.cache.nearCopies()).filter(Objects::nonNull).toList();
    boolean nearCacheIsOff =
        cache.options().isNearCacheConfigured()
            && group.stream().allMatch(each -> whyNoNearCache(each) != null);
    String nearObstacle = nearCacheIsOff ? whyNoNearCache(group.get(0)) : null;
    return new CacheReport(
        parts, true, mode, settings, stats, near, nearObstacle, TuningAdvice.of(profile, basis));
  }

  /** Returns why a cache has no near cache, or null if it has one. */
  private @Nullable String whyNoNearCache(AdoptedInstance adopted) {
    AdoptedCache cache = adopted.cache;
    String obstacle = cache.options().whyNoNearCache();
    if (obstacle != null) {
      return obstacle;
    }
    if (!adopted.usages.contains(CacheUsage.ADOPTED)) {
      return "a coordinated cache or a cache-aside cannot have one";
    }
    obstacle = CacheExpiry.whyNoNearCache(managerGraphs, cache.name());
    return obstacle != null ? obstacle : adopted.store.whyNoNearCache(cache.name());
  }

  private Map<String, Object> effectiveSettings(AdoptedInstance adopted) {
    AdoptedCache cache = adopted.cache;
    boolean mayRefresh =
        cache.options().refreshesEarly()
            && (adopted.usages.contains(CacheUsage.CACHE_ASIDE)
                || CacheExpiry.whyNoEarlyRefresh(managerGraphs, cache.name(), cache.options())
                    == null);
    Map<String, Object> settings =
        cache
            .options()
            .effectiveSettings(
                cache.engine().configuration(),
                adopted.usages.equals(Set.of(CacheUsage.COORDINATED)),
                mayRefresh,
                cache.nearCopies() != null && whyNoNearCache(adopted) == null);
    Duration repeatDelay = cache.options().evictAgainAfter();
    if (!repeatDelay.isZero()
        && adopted.usages.contains(CacheUsage.ADOPTED)
        && CacheExpiry.whyNoRepeatedEvictions(managerGraphs) == null) {
      settings.put(AdoptedOptions.EVICT_AGAIN_AFTER, repeatDelay.toString());
    }
    return settings;
  }

  private TuningAdvice.CacheProfile buildProfile(
      String name,
      List<CacheInstance> parts,
      ProtectionMode mode,
      @Nullable Duration timeToLive,
      boolean mayRefresh) {
    return new TuningAdvice.CacheProfile(
        name,
        mode,
        timeToLive,
        mayRefresh
            && timeToLive != null
            && parts.stream().anyMatch(part -> hasWaitsAtExpiry(part.engine(), timeToLive)),
        parts.stream().anyMatch(part -> statsCollector.wasSourceOverloaded(part.engine().name())),
        parts.get(0).engine().configuration().loadLimit() != null);
  }

  private boolean hasWaitsAtExpiry(Cache<?, ?> engine, Duration timeToLive) {
    CacheConfiguration<?, ?> config = engine.configuration();
    Duration shortest = Duration.ofMillis((long) (timeToLive.toMillis() * (1 - config.jitter())));
    return config.earlyRefresh() == 0
        && config.earlyRefreshAt() >= 1
        && reloads.hasWaitsAtExpiry(engine.name(), shortest);
  }
}
