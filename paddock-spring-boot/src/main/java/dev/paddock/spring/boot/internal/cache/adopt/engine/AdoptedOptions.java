/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheProperties;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Trait;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PaddockProperties.Otherwise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An adopted cache's values of the {@link CacheProperties}, with their defaults and conflicts. */
public final class AdoptedOptions {
  public static final String EVICT_AGAIN_AFTER = "evict-again-after";
  private static final String SERVE_STALE_FOR = "serve-stale-for";

  private static final Map<String, Object> REFRESH_OFF_SETTINGS =
      Map.of("early-refresh", 0.0, "early-refresh-at", 1.0);

  /** The fixed settings of a coordinated cache, whatever its properties say. */
  private static final Map<String, Object> COORDINATED_OVERRIDES =
      Map.of("jitter", 0.0, "max-queued-invalidations", 0, "return-when-queued", false);

  private static final Duration MAX_SERVE_STALE_FOR = Duration.ofDays(3_650);
  private static final Duration DEFAULT_MAX_LOAD_TIME = Duration.ofSeconds(30);
  private static final Duration DEFAULT_TRACKED_NEAR_TTL = Duration.ofMinutes(1);
  private static final Duration DEFAULT_UNTRACKED_NEAR_TTL = Duration.ofSeconds(1);

  private final String name;
  private final PaddockProperties properties;
  private final boolean failsAfterMaxWait;
  private final boolean runsMethodAfterWait;
  private final @Nullable Duration timeToLive;
  private final Duration serveStaleFor;
  private final boolean servesStaleValues;
  private final AtomicBoolean warnedOfServeStale = new AtomicBoolean();
  private final Duration evictAgainAfter;
  private final ConfirmLoads confirmLoads;

  public AdoptedOptions(String name, PaddockProperties properties) {
    this(name, properties, ConfirmLoads.AUTO);
  }

  AdoptedOptions(String name, PaddockProperties properties, ConfirmLoads defaultConfirmLoads) {
    this.name = name;
    this.properties = properties;
    Otherwise otherwise = perCacheOrDefault(CacheSettings::getOtherwise).orElse(Otherwise.FAIL);
    this.failsAfterMaxWait =
        perCacheOrDefault(CacheSettings::getMaxWait).isPresent()
            && otherwise != Otherwise.RUN_METHOD;
    this.runsMethodAfterWait = !failsAfterMaxWait && otherwise != Otherwise.LOAD_DEGRADED;
    this.timeToLive = perCacheSetting(CacheSettings::getTimeToLive);
    this.serveStaleFor =
        requireNonNullElse(perCacheSetting(CacheSettings::getServeStaleFor), Duration.ZERO);
    this.servesStaleValues = !serveStaleFor.isZero() && whyNoStaleValues() == null;
    this.evictAgainAfter =
        requireNonNullElse(perCacheSetting(CacheSettings::getEvictAgainAfter), Duration.ZERO);
    this.confirmLoads =
        perCacheOrDefault(CacheSettings::getConfirmLoads).orElse(defaultConfirmLoads);
  }

  public static boolean adoptsAnyCache(PaddockProperties properties) {
    return CacheOptions.cacheNames(properties).stream()
        .anyMatch(name -> CacheOptions.get(name, properties, CacheSettings::getAdopt).orElse(true));
  }

  public boolean isAdopted() {
    return perCacheOrDefault(CacheSettings::getAdopt).orElse(true) && isEnabled();
  }

  boolean isEnabled() {
    return perCacheOrDefault(CacheSettings::getEnabled).orElse(true);
  }

  /** Returns whether a {@code max-wait} is set that may fail a call. */
  public boolean failsAfterMaxWait() {
    return failsAfterMaxWait;
  }

  /** Returns whether every caller whose wait runs out goes on to run its own method. */
  boolean runsMethodAfterWait() {
    return runsMethodAfterWait;
  }

  public ConfirmLoads confirmLoads() {
    return confirmLoads;
  }

  boolean isConfirmLoadsSet() {
    return perCacheOrDefault(CacheSettings::getConfirmLoads).isPresent();
  }

  /** Returns how long a value is fresh, or null if the application's TTL applies. */
  public @Nullable Duration timeToLive() {
    return timeToLive;
  }

  /** Returns how long Redis keeps a value after its TTL, if the cache's writer allows it. */
  public Duration serveStaleFor() {
    return servesStaleValues ? serveStaleFor : Duration.ZERO;
  }

  /** Works like {@link #serveStaleFor}, for a writer that the startup may not have seen. */
  public Duration serveStaleForUnless(@Nullable String obstacle) {
    if (obstacle == null || !servesStaleValues) {
      return serveStaleFor();
    }
    warnIfServeStaleIsIgnored(() -> obstacle);
    return Duration.ZERO;
  }

  void warnIfServeStaleIsIgnored(Supplier<@Nullable String> findObstacle) {
    InvalidPropertyException error =
        warnedOfServeStale.get() ? null : serveStaleError(findObstacle);
    if (error != null && !warnedOfServeStale.getAndSet(true)) {
      Logs.of(AdoptedStore.class)
          .warn("Ignoring " + Logs.escape(String.valueOf(error.getMessage())));
    }
  }

  /**
   * Returns the error of a {@code serve-stale-for} that cannot work, or null. The cache ignores a
   * property that the other properties rule out, since Paddock's own manager may accept the same.
   *
   * @param findObstacle says why the cache cannot have stale values, or returns null if it can
   */
  public @Nullable InvalidPropertyException serveStaleError(
      Supplier<@Nullable String> findObstacle) {
    if (serveStaleFor.isZero()) {
      return null;
    }
    String obstacle = whyNoStaleValues();
    if (obstacle == null) {
      String reason = findObstacle.get();
      if (reason == null) {
        return null;
      }
      obstacle = "Paddock cannot tell a value's age, because " + reason + ". Remove it";
    }
    return new InvalidPropertyException(
        CacheOptions.sourcePropertyName(
            name, properties, SERVE_STALE_FOR, CacheSettings::getServeStaleFor),
        serveStaleFor,
        new IllegalArgumentException(obstacle));
  }

  private @Nullable String whyNoStaleValues() {
    if (serveStaleFor.isNegative() || serveStaleFor.compareTo(MAX_SERVE_STALE_FOR) > 0) {
      return "it must be from 0 to 10 years";
    }
    if (timeToLive == null || !timeToLive.isPositive()) {
      return "it needs "
          + CacheOptions.propertyName(name, "time-to-live")
          + ", which says how long a value is fresh. Paddock does not extend a TTL that Spring or"
          + " your code has set";
    }
    if (hasEarlyRefreshBeta() || hasEarlyRefreshAt()) {
      return "it decides when a value is refreshed, and so does "
          + CacheOptions.propertyName(
              name, hasEarlyRefreshAt() ? "early-refresh-at" : "early-refresh")
          + ". Remove one of them";
    }
    return Boolean.TRUE.equals(perCacheSetting(CacheSettings::getAlwaysFresh))
        ? "it contradicts "
            + CacheOptions.propertyName(name, "always-fresh")
            + ". Remove one of them"
        : null;
  }

  /** Returns how long after an eviction it is repeated, or zero if it is not. */
  public Duration evictAgainAfter() {
    return evictAgainAfter;
  }

  public boolean refreshesEarly() {
    return hasEarlyRefreshBeta() || hasEarlyRefreshAt();
  }

  private boolean hasEarlyRefreshBeta() {
    Double beta = perCacheSetting(CacheSettings::getEarlyRefresh);
    return beta != null && beta > 0;
  }

  private boolean hasEarlyRefreshAt() {
    Double part = perCacheSetting(CacheSettings::getEarlyRefreshAt);
    return part != null && part < 1;
  }

  /** Returns whether {@code near-max-entries} is set for this cache, even to an invalid value. */
  public boolean isNearCacheConfigured() {
    return perCacheSetting(CacheSettings::getNearMaxEntries) != null;
  }

  boolean hasNearCache() {
    return whyNoNearCache() == null;
  }

  /** Returns why these properties describe no near cache, or null if they describe one. */
  public @Nullable String whyNoNearCache() {
    if (nearMaxEntries() < 1) {
      return "a near cache needs "
          + CacheOptions.propertyName(name, "near-max-entries")
          + " of 1 or more";
    }
    Duration time = nearTimeToLive();
    return time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofDays(1)) > 0
        ? "near-time-to-live must be from 1 ms to 1 day"
        : null;
  }

  long nearMaxEntries() {
    return requireNonNullElse(perCacheSetting(CacheSettings::getNearMaxEntries), 0L);
  }

  boolean nearTracking() {
    return requireNonNullElse(perCacheSetting(CacheSettings::getNearTracking), true);
  }

  Duration nearTimeToLive() {
    return requireNonNullElse(
        perCacheSetting(CacheSettings::getNearTimeToLive),
        nearTracking() ? DEFAULT_TRACKED_NEAR_TTL : DEFAULT_UNTRACKED_NEAR_TTL);
  }

  public List<String> conflictWarnings() {
    List<String> conflicts = new ArrayList<>(LeaseBounds.of(name, properties).conflictWarnings());
    if (hasEarlyRefreshBeta() && hasEarlyRefreshAt()) {
      conflicts.add(
          CacheOptions.sourcePropertyName(
                  name, properties, "early-refresh", CacheSettings::getEarlyRefresh)
              + " has no effect: early-refresh-at is set too. Remove one of them");
    }
    return conflicts;
  }

  /**
   * Returns the settings in force, by property name. The result includes {@code time-to-live} only
   * if that property replaces the application's TTL.
   */
  public Map<String, Object> effectiveSettings(
      CacheConfiguration<?, ?> engine,
      boolean coordinated,
      boolean mayRefresh,
      boolean hasNearCache) {
    Map<String, Object> settings = CacheOptions.effectiveSettings(engine);
    settings.keySet().removeIf(each -> !CacheProperties.isReadBy(each, Kind.ADOPTED));
    settings.put("confirm-loads", confirmLoads().name().toLowerCase(Locale.ROOT));
    if (runsMethodAfterWait) {
      settings.replace("otherwise", "fail", "run-method");
    }
    if (coordinated) {
      settings.putAll(COORDINATED_OVERRIDES);
      // Report "auto" as "never", because a coordinated cache cannot detect other clients' deletes.
      // Keep "always", which still makes callers in a transaction run their own loads.
      settings.replace("confirm-loads", "auto", "never");
    }
    if (coordinated || !mayRefresh) {
      settings.putAll(REFRESH_OFF_SETTINGS);
    }
    if (servesStaleValues && !coordinated) {
      settings.put(SERVE_STALE_FOR, serveStaleFor.toString());
    } else {
      settings.remove(SERVE_STALE_FOR);
    }
    if (coordinated || timeToLive() == null) {
      settings.remove("time-to-live");
    }
    settings.keySet().removeIf(each -> CacheProperties.has(each, Trait.NEAR));
    if (hasNearCache) {
      settings.put("near-max-entries", nearMaxEntries());
      settings.put("near-time-to-live", nearTimeToLive().toString());
      settings.put("near-tracking", nearTracking());
    }
    return settings;
  }

  private <T> @Nullable T perCacheSetting(Function<CacheSettings, @Nullable T> setting) {
    return CacheOptions.getIgnoringDefaults(name, properties, setting).orElse(null);
  }

  void applyTo(CacheBuilder<Object, Object> builder) {
    if (evictAgainAfter.isNegative() || evictAgainAfter.compareTo(Duration.ofHours(1)) > 0) {
      throw new InvalidPropertyException(
          CacheOptions.sourcePropertyName(
              name, properties, "evict-again-after", CacheSettings::getEvictAgainAfter),
          evictAgainAfter,
          new IllegalArgumentException("it must be from 0 to 1 hour"));
    }
    // The engine's own stale values need Paddock's header, which these values do not have.
    Set<String> skipped = new HashSet<>(Set.of(SERVE_STALE_FOR));
    LeaseBounds lease = LeaseBounds.of(name, properties);
    if (!lease.conflictWarnings().isEmpty()) {
      skipped.addAll(LeaseBounds.PROPERTY_NAMES);
      lease.applyTo(builder);
    }
    if (hasEarlyRefreshBeta() && hasEarlyRefreshAt()) {
      skipped.add("early-refresh");
    }
    CacheOptions.applyToAdoptedBuilder(name, properties, builder, skipped);
    if (perCacheSetting(CacheSettings::getJitter) == null) {
      builder.jitter(0);
    }
    if (perCacheOrDefault(CacheSettings::getMaxWait).isEmpty()) {
      builder.maxWait(
          perCacheOrDefault(CacheSettings::getMaxLoadTime).orElse(DEFAULT_MAX_LOAD_TIME));
    }
    if (perCacheOrDefault(CacheSettings::getAdaptiveWaiting).isEmpty()) {
      builder.adaptiveWaiting(true);
    }
    if (perCacheOrDefault(CacheSettings::getCoolDown).isEmpty()) {
      builder.coolDown(Duration.ZERO);
    }
  }

  private <T> Optional<T> perCacheOrDefault(Function<CacheSettings, @Nullable T> setting) {
    return CacheOptions.get(name, properties, setting);
  }
}
