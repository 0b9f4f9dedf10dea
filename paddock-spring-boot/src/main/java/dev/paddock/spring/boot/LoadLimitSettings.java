/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.LoadLimit;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** The properties {@code paddock.load-limits.<name>.*} of one {@link LoadLimit}. */
public final class LoadLimitSettings {
  /** Concurrent loads across all instances: 1 to 1000000, required. */
  private @Nullable Integer permits;

  /** When the permits of a dead instance expire: 100 ms to 1 minute, 3s by default. */
  private @Nullable Duration leaseTime;

  /** Creates settings with all defaults. */
  public LoadLimitSettings() {}

  /** Returns {@code permits}, or null if it is not set. */
  public @Nullable Integer getPermits() {
    return permits;
  }

  /** Sets {@code permits}. */
  public void setPermits(@Nullable Integer permits) {
    this.permits = permits;
  }

  /** Returns {@code lease-time}, or null if it is not set. */
  public @Nullable Duration getLeaseTime() {
    return leaseTime;
  }

  /** Sets {@code lease-time}. */
  public void setLeaseTime(@Nullable Duration leaseTime) {
    this.leaseTime = leaseTime;
  }

  /** Returns the limit of a cache, or null if it has none. */
  static @Nullable LoadLimit forCache(String cache, PaddockProperties properties) {
    PaddockProperties.CacheSettings own = properties.getCaches().get(cache);
    String ownName = own == null ? null : own.getLoadLimit();
    String name = ownName != null ? ownName : properties.getDefaults().getLoadLimit();
    if (name == null || name.isEmpty()) {
      return null;
    }
    LoadLimitSettings settings = properties.getLoadLimits().get(name);
    if (settings == null || settings.permits == null) {
      throw new InvalidPropertyException(
          (ownName != null ? "paddock.caches." + cache : "paddock.defaults") + ".load-limit",
          name,
          new IllegalArgumentException("set paddock.load-limits." + name + ".permits"));
    }
    try {
      return new LoadLimit(
          name,
          settings.permits,
          Objects.requireNonNullElse(settings.leaseTime, LoadLimit.DEFAULT_LEASE_TIME));
    } catch (IllegalArgumentException e) {
      throw new InvalidPropertyException("paddock.load-limits." + name, e);
    }
  }

  /** Rejects invalid limits, and warns of those that no cache uses. */
  static void check(PaddockProperties properties) {
    Set<String> unused = new TreeSet<>(properties.getLoadLimits().keySet());
    Stream.concat(Stream.of(""), properties.getCaches().keySet().stream())
        .flatMap(cache -> Stream.ofNullable(forCache(cache, properties)))
        .forEach(limit -> unused.remove(limit.name()));
    if (!unused.isEmpty()) {
      LogFactory.getLog(LoadLimitSettings.class)
          .warn("No cache uses the load limits " + unused + ". Set paddock.defaults.load-limit.");
    }
  }
}
