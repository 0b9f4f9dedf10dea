/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import dev.paddock.CacheBuilder;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.internal.CacheOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The properties that apply to adopted caches: those about loading and replay, and none about
 * stored values.
 */
public final class AdoptedOptions {
  public static final Set<String> NAMES =
      Set.of(
          "max-wait",
          "otherwise",
          "adaptive-waiting",
          "lease-time",
          "lease-floor",
          "lease-cap",
          "renewal",
          "max-load-time",
          "cool-down",
          "load-limit",
          "max-queued-loads",
          "max-queued-invalidations",
          "return-when-queued");

  private static final Duration MAX_LOAD_TIME = Duration.ofSeconds(30);

  private final String name;
  private final PaddockProperties properties;

  public AdoptedOptions(String name, PaddockProperties properties) {
    this.name = name;
    this.properties = properties;
  }

  static boolean adoptsAny(PaddockProperties properties) {
    return !Boolean.FALSE.equals(properties.getDefaults().getAdopt())
        || properties.getCaches().values().stream()
            .anyMatch(each -> Boolean.TRUE.equals(each.getAdopt()));
  }

  public boolean isAdopted() {
    return get(CacheSettings::getAdopt).orElse(true) && get(CacheSettings::getEnabled).orElse(true);
  }

  boolean hasMaxWait() {
    return get(CacheSettings::getMaxWait).isPresent();
  }

  void apply(CacheBuilder<Object, Object> builder) {
    CacheOptions.apply(name, properties, builder, NAMES);
    if (!hasMaxWait()) {
      builder.maxWait(get(CacheSettings::getMaxLoadTime).orElse(MAX_LOAD_TIME));
    }
    if (get(CacheSettings::getAdaptiveWaiting).isEmpty()) {
      builder.adaptiveWaiting(true);
    }
    if (get(CacheSettings::getCoolDown).isEmpty()) {
      builder.coolDown(Duration.ZERO);
    }
  }

  private <T> Optional<T> get(Function<CacheSettings, @Nullable T> setting) {
    return CacheOptions.get(name, properties, setting);
  }
}
