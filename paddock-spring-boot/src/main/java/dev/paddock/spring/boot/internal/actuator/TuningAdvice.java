/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.LoadLimits;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A recommended change, as text for a properties file, based on a cache's statistics. */
record TuningAdvice(String property, String reason) {
  private static final int MIN_LOADS_FOR_ADVICE = 10;

  /**
   * The settings and state of the cache to advise on.
   *
   * @param name its name in properties
   * @param timeToLive null if it is not known, or if values do not expire
   * @param hasWaitsAtExpiry whether early refresh would spare callers from waiting at expiry
   * @param hasLoadLimit whether it has a fleet-wide load limit
   */
  record CacheProfile(
      String name,
      ProtectionMode protection,
      @Nullable Duration timeToLive,
      boolean hasWaitsAtExpiry,
      boolean sourceOverloaded,
      boolean hasLoadLimit) {}

  static @Nullable TuningAdvice of(CacheProfile cache, ReportStats stats) {
    if (cache.protection != ProtectionMode.ON) {
      return cache.protection == ProtectionMode.OBSERVE
              && stats.avoidableLoads() >= MIN_LOADS_FOR_ADVICE
          ? suggest(
              cache,
              "protection=on",
              stats.avoidableLoads() + " of " + stats.loads() + " loads were avoidable")
          : null;
    }
    if (cache.sourceOverloaded && !cache.hasLoadLimit) {
      return new TuningAdvice(
          LoadLimits.suggestPropertiesForOverload(cache.name),
          "the source was overloaded; if it stays so, fit the limit to what it can run"
              + " concurrently, and restart. "
              + Protector.LOAD_LIMIT_CAVEAT);
    }
    Duration ttl = cache.timeToLive;
    Duration load = stats.meanLoadTime();
    // Do not suggest a longer TTL after an overload, because timeouts distort the mean load time.
    if (ttl != null
        && !cache.sourceOverloaded
        && stats.loads() >= MIN_LOADS_FOR_ADVICE
        && load.multipliedBy(5).compareTo(ttl) > 0) {
      return suggest(
          cache,
          "time-to-live=" + (load.multipliedBy(10).toSeconds() + 1) + "s",
          "a load takes more than a fifth of the TTL; raise it if values may be that old");
    }
    if (cache.hasWaitsAtExpiry && stats.avoidedLoads() >= MIN_LOADS_FOR_ADVICE) {
      return suggest(
          cache,
          "early-refresh=1",
          "callers wait whenever a hot key expires; set it if the method only reads the source");
    }
    return null;
  }

  private static TuningAdvice suggest(CacheProfile cache, String setting, String reason) {
    return new TuningAdvice(CacheOptions.propertyName(cache.name, setting), reason);
  }
}
