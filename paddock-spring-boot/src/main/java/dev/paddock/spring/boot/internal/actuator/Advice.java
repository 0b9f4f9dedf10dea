/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The one change that a cache's figures support best.
 *
 * @param property text for a properties file
 */
record Advice(String property, String reason) {
  /** Fewer occurrences than this may be chance. */
  private static final int ENOUGH = 10;

  private static final int MANY_LOADS = 32;
  private static final int RECURRING = 3;

  /**
   * What is known of a cache besides its figures.
   *
   * @param name its name in properties
   * @param timeToLive null if it is not known, or if values do not expire
   * @param mayRefresh whether early refresh is off, and would work
   * @param limited whether it has a load limit of any kind
   * @param hotKeys its keys that callers have waited for
   * @param counted the period that the figures cover
   */
  record Subject(
      String name,
      boolean adopted,
      ProtectionMode protection,
      @Nullable Duration timeToLive,
      boolean mayRefresh,
      boolean limited,
      List<HotKeys.HotKey> hotKeys,
      Duration counted) {}

  static @Nullable Advice of(Subject cache, Figures figures) {
    if (cache.protection != ProtectionMode.ON) {
      return cache.protection == ProtectionMode.OBSERVE && figures.avoidable() >= ENOUGH
          ? set(
              cache,
              "protection=on",
              figures.avoidable() + " of " + figures.loads() + " loads were avoidable")
          : null;
    }
    // A wait for a permit never ends with a value, and switching off would lift the limit.
    if (cache.adopted
        && !cache.limited
        && figures.vainWaits() >= ENOUGH
        && figures.vainWaits() >= 10 * figures.avoided()) {
      return set(
          cache,
          "protection=off",
          figures.vainWaits() + " of " + figures.waits() + " waits gave nothing");
    }
    Duration ttl = cache.timeToLive;
    Duration load = figures.meanLoadTime();
    if (ttl != null && figures.loads() >= ENOUGH && load.multipliedBy(5).compareTo(ttl) > 0) {
      return set(
          cache,
          "time-to-live=" + (load.multipliedBy(10).toSeconds() + 1) + "s",
          "a load takes more than a fifth of the TTL; raise it if values may be that old");
    }
    if (ttl != null
        && cache.mayRefresh
        && figures.avoided() >= ENOUGH
        && cache.hotKeys.stream().anyMatch(key -> isAwaitedAtExpiry(key, ttl, cache.counted))) {
      return set(
          cache,
          "early-refresh=1",
          "callers wait whenever a hot key expires; set it if the method only reads the source");
    }
    if (!cache.limited && figures.peakLoads() >= MANY_LOADS) {
      return limit(cache, figures.peakLoads());
    }
    return null;
  }

  /** An adopted cache has only fleet-wide limits, which take a second line to define. */
  private static Advice limit(Subject cache, int peak) {
    String reason = peak + " loads ran concurrently; fit the limit to the source";
    if (!cache.adopted) {
      return set(cache, "max-concurrent-loads=" + peak / 2, reason);
    }
    String plain = cache.name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
    String limit = "loads-" + plain.substring(0, Math.min(plain.length(), 40));
    String permits = "\npaddock.load-limits." + limit + ".permits=" + peak / 2;
    return set(cache, "load-limit=" + limit + permits, reason);
  }

  /** More loads than expiries explain come from evictions, which no early refresh anticipates. */
  private static boolean isAwaitedAtExpiry(HotKeys.HotKey key, Duration ttl, Duration counted) {
    long loads = key.loads() + key.contentions();
    return loads >= RECURRING && key.waits() >= loads && loads <= 2 * counted.dividedBy(ttl) + 1;
  }

  private static Advice set(Subject cache, String setting, String reason) {
    return new Advice(CacheOptions.property(cache.name, setting), reason);
  }
}
