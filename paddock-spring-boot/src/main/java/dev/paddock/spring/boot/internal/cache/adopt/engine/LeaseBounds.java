/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.CacheBuilder;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cache's lease duration, floor and cap, with conflicts resolved. The cache's own setting
 * overrides a default, the floor and cap override the duration, and the cap overrides the floor.
 *
 * @param conflictWarnings describes each setting that was dropped
 */
record LeaseBounds(Map<String, Duration> durationByProperty, List<String> conflictWarnings) {
  private static final String LEASE_TIME_PROPERTY = "lease-time";
  private static final String LEASE_FLOOR_PROPERTY = "lease-floor";
  private static final String LEASE_CAP_PROPERTY = "lease-cap";
  static final List<String> PROPERTY_NAMES =
      List.of(LEASE_TIME_PROPERTY, LEASE_FLOOR_PROPERTY, LEASE_CAP_PROPERTY);

  private static final List<Function<CacheSettings, @Nullable Duration>> PROPERTY_GETTERS =
      List.of(
          CacheSettings::getLeaseTime, CacheSettings::getLeaseFloor, CacheSettings::getLeaseCap);
  private static final Duration DEFAULT_FLOOR = Duration.ofMillis(100);
  private static final Duration DEFAULT_CAP = Duration.ofMinutes(5);

  private record Setting(String name, Duration value, String nameAsWritten) {}

  static LeaseBounds of(String cache, PaddockProperties properties) {
    List<Setting> weakestFirst = new ArrayList<>();
    for (String level : List.of("", cache)) {
      for (int i = 0; i < PROPERTY_NAMES.size(); i++) {
        String name = PROPERTY_NAMES.get(i);
        String source =
            CacheOptions.sourcePropertyName(level, properties, name, PROPERTY_GETTERS.get(i));
        CacheOptions.get(level, properties, PROPERTY_GETTERS.get(i))
            .map(value -> new Setting(name, value, source))
            .filter(setting -> !weakestFirst.contains(setting))
            .ifPresent(weakestFirst::add);
      }
    }
    // Try each subset of settings to drop until the rest are consistent. `dropped` is a bit mask
    // over weakestFirst, so the settings with the lowest priority are dropped first.
    for (int dropped = 0; ; dropped++) {
      Map<String, Duration> values = new HashMap<>();
      List<Setting> losers = new ArrayList<>();
      for (int i = 0; i < weakestFirst.size(); i++) {
        Setting setting = weakestFirst.get(i);
        if ((dropped >> i & 1) == 0) {
          values.put(setting.name, setting.value);
        } else {
          losers.add(setting);
        }
      }
      // Drop nothing if a value is out of range, so that the builder reports the error.
      if (areConsistent(values) || !weakestFirst.stream().allMatch(LeaseBounds::isInRange)) {
        return new LeaseBounds(
            values, losers.stream().map(each -> describeConflict(each, values)).toList());
      }
    }
  }

  private static boolean isInRange(Setting setting) {
    return isBetween(setting.value, Duration.ofMillis(1), Duration.ofDays(1));
  }

  private static boolean areConsistent(Map<String, Duration> values) {
    Duration cap = values.getOrDefault(LEASE_CAP_PROPERTY, DEFAULT_CAP);
    Duration time = values.get(LEASE_TIME_PROPERTY);
    return time == null
        ? values.getOrDefault(LEASE_FLOOR_PROPERTY, cap).compareTo(cap) <= 0
        : isBetween(time, values.getOrDefault(LEASE_FLOOR_PROPERTY, DEFAULT_FLOOR), cap);
  }

  private static boolean isBetween(Duration value, Duration least, Duration most) {
    return least.compareTo(value) <= 0 && value.compareTo(most) <= 0;
  }

  private static String describeConflict(Setting loser, Map<String, Duration> keptValues) {
    Map<String, Duration> shown = new HashMap<>(keptValues);
    shown.put(loser.name, loser.value);
    Duration time = shown.get(LEASE_TIME_PROPERTY);
    return "%s has no effect where it conflicts: keep lease-floor (%s) <= %slease-cap (%s)"
        .formatted(
            loser.nameAsWritten,
            shown.getOrDefault(LEASE_FLOOR_PROPERTY, DEFAULT_FLOOR),
            time == null ? "" : "lease-time (" + time + ") <= ",
            shown.getOrDefault(LEASE_CAP_PROPERTY, DEFAULT_CAP));
  }

  void applyTo(CacheBuilder<Object, Object> builder) {
    CacheOptions.applyIfSet(
        LEASE_TIME_PROPERTY, durationByProperty.get(LEASE_TIME_PROPERTY), builder::leaseTime);
    CacheOptions.applyIfSet(
        LEASE_FLOOR_PROPERTY, durationByProperty.get(LEASE_FLOOR_PROPERTY), builder::leaseFloor);
    CacheOptions.applyIfSet(
        LEASE_CAP_PROPERTY, durationByProperty.get(LEASE_CAP_PROPERTY), builder::leaseCap);
  }
}
