/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static dev.paddock.spring.boot.internal.settings.CacheProperty.Kind.ADOPTED;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Kind.CACHE_ASIDE;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Kind.COORDINATED;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Kind.OWN;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Trait.BY_NAME;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Trait.FIRST_CACHE;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Trait.NEAR;
import static dev.paddock.spring.boot.internal.settings.CacheProperty.Trait.SWITCH;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.Otherwise;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Trait;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;

/**
 * The table of all cache properties. Each row says which kinds of cache read a property, and which
 * option of the engine it sets. The builders, the actuator and the warnings all follow this table.
 */
public final class CacheProperties {
  private static final Set<Kind> ALL = Set.of(Kind.values());

  private static final List<CacheProperty<?>> TABLE =
      List.of(
          property(
              "protection",
              CacheSettings::getProtection,
              Set.of(ADOPTED, CACHE_ASIDE, COORDINATED)),
          property("adopt", CacheSettings::getAdopt, Set.of(ADOPTED, COORDINATED), SWITCH),
          property("coordinate", CacheSettings::getCoordinate, Set.of(COORDINATED), SWITCH),
          property(
                  "near-max-entries",
                  CacheSettings::getNearMaxEntries,
                  Set.of(ADOPTED, OWN),
                  BY_NAME,
                  NEAR)
              .setsOption(CacheBuilder::nearMaxEntries, CacheConfiguration::nearMaximum),
          property(
                  "near-time-to-live",
                  CacheSettings::getNearTimeToLive,
                  Set.of(ADOPTED, OWN),
                  BY_NAME,
                  NEAR)
              .setsOption(CacheBuilder::nearTimeToLive, CacheConfiguration::nearTimeToLive),
          property("near-tracking", CacheSettings::getNearTracking, Set.of(ADOPTED), BY_NAME, NEAR),
          property("tag-lag", CacheSettings::getTagLag, Set.of(OWN))
              .setsOption(CacheBuilder::tagLag, CacheConfiguration::tagLag),
          property("tag-skew", CacheSettings::getTagSkew, Set.of(OWN))
              .setsOption(CacheBuilder::tagSkew, CacheConfiguration::tagSkew),
          property("enabled", CacheSettings::getEnabled, ALL, SWITCH)
              .setsOption(CacheBuilder::enabled, configuration -> null),
          property(
                  "time-to-live",
                  CacheSettings::getTimeToLive,
                  Set.of(ADOPTED, CACHE_ASIDE, OWN),
                  BY_NAME)
              .setsOption(CacheBuilder::timeToLive, CacheConfiguration::timeToLive),
          property("serve-stale-for", CacheSettings::getServeStaleFor, Set.of(OWN))
              .setsOption(CacheBuilder::serveStaleFor, CacheConfiguration::serveStaleFor),
          property("fail-safe-for", CacheSettings::getFailSafeFor, Set.of(OWN))
              .setsOption(CacheBuilder::failSafeFor, CacheConfiguration::failSafeFor),
          property("always-fresh", CacheSettings::getAlwaysFresh, Set.of(OWN))
              .setsOption(
                  CacheProperties::setAlwaysFresh, configuration -> !configuration.staleAllowed()),
          property("jitter", CacheSettings::getJitter, Set.of(ADOPTED, CACHE_ASIDE, OWN), BY_NAME)
              .setsOption(CacheBuilder::jitter, CacheConfiguration::jitter),
          property(
                  "early-refresh",
                  CacheSettings::getEarlyRefresh,
                  Set.of(ADOPTED, CACHE_ASIDE, OWN),
                  BY_NAME,
                  FIRST_CACHE)
              .setsOption(CacheBuilder::earlyRefresh, CacheConfiguration::earlyRefresh),
          property(
                  "early-refresh-at",
                  CacheSettings::getEarlyRefreshAt,
                  Set.of(ADOPTED, CACHE_ASIDE, OWN),
                  BY_NAME,
                  FIRST_CACHE)
              .setsOption(CacheBuilder::earlyRefreshAt, CacheConfiguration::earlyRefreshAt),
          property("background-refresh", CacheSettings::getBackgroundRefresh, Set.of(OWN)),
          property("negative-time-to-live", CacheSettings::getNegativeTimeToLive, Set.of(OWN))
              .setsOption(CacheBuilder::negativeTimeToLive, CacheConfiguration::negativeTimeToLive),
          property("max-wait", CacheSettings::getMaxWait, ALL, FIRST_CACHE)
              .setsOption(CacheBuilder::maxWait, CacheConfiguration::maxWait),
          property("adaptive-waiting", CacheSettings::getAdaptiveWaiting, ALL, FIRST_CACHE)
              .setsOption(CacheBuilder::adaptiveWaiting, CacheConfiguration::adaptiveWaiting),
          property("otherwise", CacheSettings::getOtherwise, ALL, FIRST_CACHE)
              .setsOption(CacheProperties::setOtherwise, CacheProperties::describeOtherwise),
          property("lease-time", CacheSettings::getLeaseTime, ALL)
              .setsOption(
                  CacheBuilder::leaseTime,
                  configuration ->
                      configuration.leaseMeasured() ? "measured" : configuration.leaseTime()),
          property("lease-floor", CacheSettings::getLeaseFloor, ALL)
              .setsOption(CacheBuilder::leaseFloor, CacheConfiguration::leaseFloor),
          property("lease-cap", CacheSettings::getLeaseCap, ALL)
              .setsOption(CacheBuilder::leaseCap, CacheConfiguration::leaseCap),
          property("renewal", CacheSettings::getRenewal, ALL)
              .setsOption(CacheBuilder::renewal, CacheConfiguration::renewal),
          property("max-load-time", CacheSettings::getMaxLoadTime, ALL)
              .setsOption(CacheBuilder::maxLoadTime, CacheConfiguration::maxLoadTime),
          property("soft-load-timeout", CacheSettings::getSoftLoadTimeout, Set.of(OWN))
              .setsOption(CacheBuilder::softLoadTimeout, CacheConfiguration::softLoadTimeout),
          property("hard-load-timeout", CacheSettings::getHardLoadTimeout, Set.of(OWN))
              .setsOption(CacheBuilder::hardLoadTimeout, CacheConfiguration::hardLoadTimeout),
          property("cool-down", CacheSettings::getCoolDown, ALL)
              .setsOption(CacheBuilder::coolDown, CacheConfiguration::coolDown),
          property("overload-exceptions", CacheSettings::getOverloadExceptions, ALL),
          property(
              "confirm-loads",
              CacheSettings::getConfirmLoads,
              Set.of(ADOPTED, CACHE_ASIDE, COORDINATED),
              FIRST_CACHE),
          property(
              "evict-again-after", CacheSettings::getEvictAgainAfter, Set.of(ADOPTED), BY_NAME),
          property("transaction-aware", CacheSettings::getTransactionAware, Set.of(OWN)),
          property("hold-off", CacheSettings::getHoldOff, Set.of(OWN))
              .setsOption(CacheBuilder::holdOff, CacheConfiguration::holdOff),
          property("outage-time-to-live", CacheSettings::getOutageTimeToLive, Set.of(OWN))
              .setsOption(CacheBuilder::outageTimeToLive, CacheConfiguration::outageTimeToLive),
          property("load-limit", CacheSettings::getLoadLimit, ALL),
          property("max-concurrent-loads", CacheSettings::getMaxConcurrentLoads, Set.of(OWN))
              .setsOption(CacheBuilder::maxConcurrentLoads, CacheConfiguration::maxConcurrentLoads),
          property("max-queued-loads", CacheSettings::getMaxQueuedLoads, ALL)
              .setsOption(CacheBuilder::maxQueuedLoads, CacheConfiguration::maxQueuedLoads),
          property(
                  "max-queued-invalidations",
                  CacheSettings::getMaxQueuedInvalidations,
                  Set.of(ADOPTED, CACHE_ASIDE, OWN))
              .setsOption(
                  CacheBuilder::maxQueuedInvalidations, CacheConfiguration::maxQueuedInvalidations),
          property(
                  "return-when-queued",
                  CacheSettings::getReturnWhenQueued,
                  Set.of(ADOPTED, CACHE_ASIDE, OWN))
              .setsOption(CacheBuilder::returnWhenQueued, CacheConfiguration::returnWhenQueued),
          property("key-prefix", CacheSettings::getKeyPrefix, Set.of(OWN))
              .setsOption(CacheBuilder::keyPrefix, CacheConfiguration::keyPrefix),
          property("schema-version", CacheSettings::getSchemaVersion, Set.of(OWN)),
          property("types", CacheProperties::typesOf, Set.of(OWN)),
          property("compress-above", CacheSettings::getCompressAbove, Set.of(OWN))
              .setsOption(
                  (builder, size) -> builder.compressAbove(toIntBytes(size)),
                  CacheConfiguration::compressAbove),
          property("max-value-size", CacheSettings::getMaxValueSize, Set.of(OWN))
              .setsOption(
                  (builder, size) -> builder.maxValueBytes(toIntBytes(size)),
                  CacheConfiguration::maxValueBytes));

  private CacheProperties() {}

  static List<CacheProperty<?>> all() {
    return TABLE;
  }

  static @Nullable CacheProperty<?> find(String name) {
    for (CacheProperty<?> property : TABLE) {
      if (property.name().equals(name)) {
        return property;
      }
    }
    return null;
  }

  public static boolean isReadBy(String name, Kind kind) {
    CacheProperty<?> property = find(name);
    return property != null && property.readers().contains(kind);
  }

  public static boolean has(String name, Trait trait) {
    CacheProperty<?> property = find(name);
    return property != null && property.traits().contains(trait);
  }

  private static <T> CacheProperty<T> property(
      String name,
      Function<CacheSettings, @Nullable T> getter,
      Set<Kind> readers,
      Trait... traits) {
    return new CacheProperty<T>(name, getter, readers, Set.of(traits), null, configuration -> null);
  }

  private static @Nullable List<String> typesOf(CacheSettings settings) {
    return settings instanceof NamedCacheSettings named ? named.getTypes() : null;
  }

  private static void setAlwaysFresh(CacheBuilder<Object, Object> builder, boolean on) {
    if (on) {
      builder.alwaysFresh();
    }
  }

  /**
   * Applies {@code otherwise}, except for {@code run-method}, which {@code AdoptedOptions} handles.
   */
  private static void setOtherwise(
      CacheBuilder<Object, Object> builder, PaddockProperties.Otherwise choice) {
    if (choice == PaddockProperties.Otherwise.FAIL) {
      builder.otherwise(Otherwise.fail());
    } else if (choice == PaddockProperties.Otherwise.LOAD_DEGRADED) {
      builder.otherwise(Otherwise.loadDegraded());
    }
  }

  private static String describeOtherwise(CacheConfiguration<?, ?> configuration) {
    if (configuration.otherwise() instanceof Otherwise.UseFallback) {
      return "fallback";
    }
    return configuration.otherwise() instanceof Otherwise.Fail ? "fail" : "load-degraded";
  }

  private static int toIntBytes(DataSize size) {
    long bytes = size.toBytes();
    if (bytes < 0 || bytes > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("it must be between 0 and 2147483647 bytes, is " + bytes);
    }
    return (int) bytes;
  }
}
