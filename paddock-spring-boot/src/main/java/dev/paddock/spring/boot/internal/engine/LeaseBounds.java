/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import dev.paddock.CacheBuilder;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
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
 * @param conflicts describes each setting that was dropped
 */
record LeaseBounds(Map<String, Duration> values, List<String> conflicts) {
  private static final String TIME = "lease-time";
  private static final String FLOOR = "lease-floor";
  private static final String CAP = "lease-cap";
  static final List<String> NAMES = List.of(TIME, FLOOR, CAP);

  private static final List<Function<CacheSettings, @Nullable Duration>> GETTERS =
      List.of(
          CacheSettings::getLeaseTime, CacheSettings::getLeaseFloor, CacheSettings::getLeaseCap);
  private static final Duration DEFAULT_FLOOR = Duration.ofMillis(100);
  private static final Duration DEFAULT_CAP = Duration.ofMinutes(5);

  private record Setting(String name, Duration value, String source) {}

  static LeaseBounds of(String cache, PaddockProperties properties) {
    List<Setting> weakestFirst = new ArrayList<>();
    for (String level : List.of("", cache)) {
      for (int i = 0; i < NAMES.size(); i++) {
        String name = NAMES.get(i);
        String source = CacheOptions.source(level, properties, name, GETTERS.get(i));
        CacheOptions.get(level, properties, GETTERS.get(i))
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
        return new LeaseBounds(values, losers.stream().map(each -> explain(each, values)).toList());
      }
    }
  }

  private static boolean isInRange(Setting setting) {
    return isBetween(setting.value, Duration.ofMillis(1), Duration.ofDays(1));
  }

  private static boolean areConsistent(Map<String, Duration> values) {
    Duration cap = values.getOrDefault(CAP, DEFAULT_CAP);
    Duration time = values.get(TIME);
    return time == null
        ? values.getOrDefault(FLOOR, cap).compareTo(cap) <= 0
        : isBetween(time, values.getOrDefault(FLOOR, DEFAULT_FLOOR), cap);
  }

  private static boolean isBetween(Duration value, Duration least, Duration most) {
    return least.compareTo(value) <= 0 && value.compareTo(most) <= 0;
  }

  private static String explain(Setting loser, Map<String, Duration> kept) {
    Map<String, Duration> shown = new HashMap<>(kept);
    shown.put(loser.name, loser.value);
    Duration time = shown.get(TIME);
    return "%s has no effect where it conflicts: keep lease-floor (%s) <= %slease-cap (%s)"
        .formatted(
            loser.source,
            shown.getOrDefault(FLOOR, DEFAULT_FLOOR),
            time == null ? "" : "lease-time (" + time + ") <= ",
            shown.getOrDefault(CAP, DEFAULT_CAP));
  }

  void apply(CacheBuilder<Object, Object> builder) {
    CacheOptions.applyIfSet(TIME, values.get(TIME), builder::leaseTime);
    CacheOptions.applyIfSet(FLOOR, values.get(FLOOR), builder::leaseFloor);
    CacheOptions.applyIfSet(CAP, values.get(CAP), builder::leaseCap);
  }
}
