/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import dev.paddock.LoadLimit;
import dev.paddock.spring.boot.LoadLimitSettings;
import dev.paddock.spring.boot.PaddockProperties;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns the load limit properties into limits. */
public final class LoadLimits {
  private LoadLimits() {}

  /** Returns the limit of a cache, or null if it has none. */
  static @Nullable LoadLimit forCache(String cache, PaddockProperties properties) {
    PaddockProperties.CacheSettings own = properties.getCaches().get(cache);
    String ownName = own == null ? null : own.getLoadLimit();
    String name = ownName != null ? ownName : properties.getDefaults().getLoadLimit();
    if (name == null || name.isEmpty()) {
      return null;
    }
    LoadLimitSettings settings = properties.getLoadLimits().get(name);
    Integer permits = settings == null ? null : settings.getPermits();
    if (settings == null || permits == null) {
      throw new InvalidPropertyException(
          (ownName != null ? "paddock.caches." + cache : "paddock.defaults") + ".load-limit",
          name,
          new IllegalArgumentException("set paddock.load-limits." + name + ".permits"));
    }
    try {
      return new LoadLimit(
          name,
          permits,
          Objects.requireNonNullElse(settings.getLeaseTime(), LoadLimit.DEFAULT_LEASE_TIME));
    } catch (IllegalArgumentException e) {
      throw new InvalidPropertyException("paddock.load-limits." + name, e);
    }
  }

  /** Rejects invalid limits, and warns of those that no cache uses. */
  public static void check(PaddockProperties properties) {
    Set<String> unused = new TreeSet<>(properties.getLoadLimits().keySet());
    Stream.concat(Stream.of(""), properties.getCaches().keySet().stream())
        .flatMap(cache -> Stream.ofNullable(forCache(cache, properties)))
        .forEach(limit -> unused.remove(limit.name()));
    if (!unused.isEmpty()) {
      Logs.of(LoadLimitSettings.class)
          .warn("No cache uses the load limits " + unused + ". Set paddock.defaults.load-limit.");
    }
  }
}
