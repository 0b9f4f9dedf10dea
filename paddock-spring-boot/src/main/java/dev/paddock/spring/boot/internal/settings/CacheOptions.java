/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.LoadLimit;
import dev.paddock.Otherwise;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheSettingsMap.EnvironmentVariable;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.core.Conventions;
import org.springframework.util.DigestUtils;
import org.springframework.util.unit.DataSize;

/** Maps the {@code paddock.*} cache properties to {@link CacheBuilder} options. */
public final class CacheOptions {
  private static final List<Option<?>> ALL_OPTIONS =
      List.of(
          new Option<>(
              "near-max-entries",
              CacheSettings::getNearMaxEntries,
              (b, value) -> b.nearMaxEntries(value),
              c -> c.nearMaximum()),
          new Option<>(
              "near-time-to-live",
              CacheSettings::getNearTimeToLive,
              (b, value) -> b.nearTimeToLive(value),
              c -> c.nearTimeToLive()),
          new Option<>(
              "tag-lag", CacheSettings::getTagLag, (b, value) -> b.tagLag(value), c -> c.tagLag()),
          new Option<>(
              "tag-skew",
              CacheSettings::getTagSkew,
              (b, value) -> b.tagSkew(value),
              c -> c.tagSkew()),
          new Option<>(
              "enabled", CacheSettings::getEnabled, (b, value) -> b.enabled(value), c -> null),
          new Option<>(
              "time-to-live",
              CacheSettings::getTimeToLive,
              (b, value) -> b.timeToLive(value),
              c -> c.timeToLive()),
          new Option<>(
              "serve-stale-for",
              CacheSettings::getServeStaleFor,
              (b, value) -> b.serveStaleFor(value),
              c -> c.serveStaleFor()),
          new Option<>(
              "fail-safe-for",
              CacheSettings::getFailSafeFor,
              (b, value) -> b.failSafeFor(value),
              c -> c.failSafeFor()),
          new Option<>(
              "always-fresh",
              CacheSettings::getAlwaysFresh,
              (b, on) -> {
                if (on) {
                  b.alwaysFresh();
                }
              },
              c -> !c.staleAllowed()),
          new Option<>(
              "jitter", CacheSettings::getJitter, (b, value) -> b.jitter(value), c -> c.jitter()),
          new Option<>(
              "early-refresh",
              CacheSettings::getEarlyRefresh,
              (b, value) -> b.earlyRefresh(value),
              c -> c.earlyRefresh()),
          new Option<>(
              "early-refresh-at",
              CacheSettings::getEarlyRefreshAt,
              (b, value) -> b.earlyRefreshAt(value),
              c -> c.earlyRefreshAt()),
          new Option<>(
              "negative-time-to-live",
              CacheSettings::getNegativeTimeToLive,
              (b, value) -> b.negativeTimeToLive(value),
              c -> c.negativeTimeToLive()),
          new Option<>(
              "max-wait",
              CacheSettings::getMaxWait,
              (b, value) -> b.maxWait(value),
              c -> c.maxWait()),
          new Option<>(
              "adaptive-waiting",
              CacheSettings::getAdaptiveWaiting,
              (b, value) -> b.adaptiveWaiting(value),
              c -> c.adaptiveWaiting()),
          new Option<>(
              "otherwise",
              CacheSettings::getOtherwise,
              CacheOptions::applyOtherwise,
              CacheOptions::describeOtherwiseOption),
          new Option<>(
              "lease-time",
              CacheSettings::getLeaseTime,
              (b, value) -> b.leaseTime(value),
              c -> c.leaseMeasured() ? "measured" : c.leaseTime()),
          new Option<>(
              "lease-floor",
              CacheSettings::getLeaseFloor,
              (b, value) -> b.leaseFloor(value),
              c -> c.leaseFloor()),
          new Option<>(
              "lease-cap",
              CacheSettings::getLeaseCap,
              (b, value) -> b.leaseCap(value),
              c -> c.leaseCap()),
          new Option<>(
              "renewal",
              CacheSettings::getRenewal,
              (b, value) -> b.renewal(value),
              c -> c.renewal()),
          new Option<>(
              "max-load-time",
              CacheSettings::getMaxLoadTime,
              (b, value) -> b.maxLoadTime(value),
              c -> c.maxLoadTime()),
          new Option<>(
              "soft-load-timeout",
              CacheSettings::getSoftLoadTimeout,
              (b, value) -> b.softLoadTimeout(value),
              c -> c.softLoadTimeout()),
          new Option<>(
              "hard-load-timeout",
              CacheSettings::getHardLoadTimeout,
              (b, value) -> b.hardLoadTimeout(value),
              c -> c.hardLoadTimeout()),
          new Option<>(
              "cool-down",
              CacheSettings::getCoolDown,
              (b, value) -> b.coolDown(value),
              c -> c.coolDown()),
          new Option<>(
              "hold-off",
              CacheSettings::getHoldOff,
              (b, value) -> b.holdOff(value),
              c -> c.holdOff()),
          new Option<>(
              "outage-time-to-live",
              CacheSettings::getOutageTimeToLive,
              (b, value) -> b.outageTimeToLive(value),
              c -> c.outageTimeToLive()),
          new Option<>(
              "max-concurrent-loads",
              CacheSettings::getMaxConcurrentLoads,
              (b, value) -> b.maxConcurrentLoads(value),
              c -> c.maxConcurrentLoads()),
          new Option<>(
              "max-queued-loads",
              CacheSettings::getMaxQueuedLoads,
              (b, value) -> b.maxQueuedLoads(value),
              c -> c.maxQueuedLoads()),
          new Option<>(
              "max-queued-invalidations",
              CacheSettings::getMaxQueuedInvalidations,
              (b, value) -> b.maxQueuedInvalidations(value),
              c -> c.maxQueuedInvalidations()),
          new Option<>(
              "return-when-queued",
              CacheSettings::getReturnWhenQueued,
              (b, value) -> b.returnWhenQueued(value),
              c -> c.returnWhenQueued()),
          new Option<>(
              "key-prefix",
              CacheSettings::getKeyPrefix,
              (b, value) -> b.keyPrefix(value),
              c -> c.keyPrefix()),
          new Option<>(
              "compress-above",
              CacheSettings::getCompressAbove,
              (b, size) -> b.compressAbove(toIntBytes(size)),
              c -> c.compressAbove()),
          new Option<>(
              "max-value-size",
              CacheSettings::getMaxValueSize,
              (b, size) -> b.maxValueBytes(toIntBytes(size)),
              c -> c.maxValueBytes()));

  private static final int MAX_NAME_LENGTH = 100;

  private CacheOptions() {}

  /**
   * Returns the name of the {@code dev.paddock.Cache} for a Spring cache name. It shortens long
   * names, and escapes colons so that cache "a:b" can't collide with key "b:1" of cache "a".
   */
  public static String engineCacheName(String name) {
    String escaped = name.contains(":") ? name.replace("%", "%25").replace(":", "%3A") : name;
    if (escaped.length() <= MAX_NAME_LENGTH) {
      return escaped;
    }
    return escaped.substring(0, escaped.offsetByCodePoints(0, 30))
        + "~"
        + DigestUtils.md5DigestAsHex(name.getBytes(UTF_8));
  }

  /**
   * Applies the cache's properties to a builder, falling back to {@code paddock.defaults}.
   *
   * @throws InvalidPropertyException if a value is out of range
   */
  public static void applyToBuilder(
      String cache, PaddockProperties properties, CacheBuilder<Object, Object> builder) {
    applyLoadLimit(cache, properties, builder);
    for (Option<?> option : ALL_OPTIONS) {
      option.applyToBuilder(cache, properties, builder, false);
    }
  }

  public static void applyToBuilder(
      String cache,
      PaddockProperties properties,
      CacheBuilder<Object, Object> builder,
      Set<String> names) {
    if (names.contains("load-limit")) {
      applyLoadLimit(cache, properties, builder);
    }
    for (Option<?> option : ALL_OPTIONS) {
      if (names.contains(option.name)) {
        option.applyToBuilder(cache, properties, builder, false);
      }
    }
  }

  public static void applyIgnoringDefaults(
      String cache,
      PaddockProperties properties,
      CacheBuilder<Object, Object> builder,
      Set<String> names) {
    for (Option<?> option : ALL_OPTIONS) {
      if (names.contains(option.name)) {
        option.applyToBuilder(cache, properties, builder, true);
      }
    }
  }

  /** Returns a cache's effective settings by property name, omitting unset and unlimited ones. */
  public static Map<String, Object> effectiveSettings(CacheConfiguration<?, ?> configuration) {
    Map<String, Object> settings = new TreeMap<>();
    for (Option<?> option : ALL_OPTIONS) {
      Object value = option.effectiveValue.apply(configuration);
      if (value instanceof Duration duration) {
        settings.put(option.name, duration.toString());
      } else if (value != null && !value.equals(Integer.MAX_VALUE)) {
        settings.put(option.name, value);
      }
    }
    LoadLimit limit = configuration.loadLimit();
    if (limit != null) {
      settings.put("load-limit", limit.name());
    }
    return settings;
  }

  private static void applyLoadLimit(
      String cache, PaddockProperties properties, CacheBuilder<Object, Object> builder) {
    LoadLimit limit = LoadLimits.forCache(cache, properties);
    if (limit != null) {
      builder.loadLimit(limit);
    }
  }

  public static List<Class<? extends Throwable>> overloadExceptions(
      String cache, PaddockProperties properties) {
    return get(cache, properties, CacheSettings::getOverloadExceptions).orElse(List.of());
  }

  /**
   * Applies {@code otherwise}, except for {@code run-method}, which {@code AdoptedOptions} handles.
   */
  private static void applyOtherwise(
      CacheBuilder<Object, Object> builder, PaddockProperties.Otherwise choice) {
    if (choice == PaddockProperties.Otherwise.FAIL) {
      builder.otherwise(Otherwise.fail());
    } else if (choice == PaddockProperties.Otherwise.LOAD_DEGRADED) {
      builder.otherwise(Otherwise.loadDegraded());
    }
  }

  private static String describeOtherwiseOption(CacheConfiguration<?, ?> configuration) {
    if (configuration.otherwise() instanceof Otherwise.UseFallback) {
      return "fallback";
    }
    return configuration.otherwise() instanceof Otherwise.Fail ? "fail" : "load-degraded";
  }

  /** Passes a non-null value to a setter, and reports a rejection under {@code paddock.<name>}. */
  public static <T> void applyIfSet(String name, @Nullable T value, Consumer<T> setter) {
    if (value == null) {
      return;
    }
    try {
      setter.accept(value);
    } catch (IllegalArgumentException e) {
      throw new InvalidPropertyException("paddock." + name, value, e);
    }
  }

  public static <T> Optional<T> get(
      String cache, PaddockProperties properties, Function<CacheSettings, @Nullable T> setting) {
    return getIgnoringDefaults(cache, properties, setting)
        .or(() -> Optional.ofNullable(setting.apply(properties.getDefaults())));
  }

  public static <T> Optional<T> getIgnoringDefaults(
      String cache, PaddockProperties properties, Function<CacheSettings, @Nullable T> setting) {
    return findEnvironmentVariable(cache, properties, setting)
        .map(EnvironmentVariable::settings)
        .or(() -> Optional.ofNullable(properties.getCaches().get(cache)))
        .map(setting);
  }

  private static Optional<EnvironmentVariable> findEnvironmentVariable(
      String cache,
      PaddockProperties properties,
      Function<CacheSettings, ? extends @Nullable Object> setting) {
    return CacheSettingsMap.environmentVariables(cache, properties).stream()
        .filter(each -> setting.apply(each.settings()) != null)
        .findFirst();
  }

  public static boolean isConfigured(String cache, PaddockProperties properties) {
    return properties.getCaches().containsKey(cache)
        || !CacheSettingsMap.environmentVariables(cache, properties).isEmpty();
  }

  /** Returns the names of the configured caches, preceded by "" for the defaults. */
  public static Set<String> cacheNames(PaddockProperties properties) {
    Set<String> names = new LinkedHashSet<>(List.of(""));
    names.addAll(properties.getCaches().keySet());
    CacheSettingsMap.environmentVariables(properties)
        .forEach(each -> names.add(each.normalizedCacheName()));
    return names;
  }

  /** Returns the name of the property or environment variable whose value {@link #get} returns. */
  public static <T> String sourcePropertyName(
      String cache,
      PaddockProperties properties,
      String name,
      Function<CacheSettings, @Nullable T> setting) {
    boolean own = getIgnoringDefaults(cache, properties, setting).isPresent();
    return findEnvironmentVariable(cache, properties, setting)
        .map(EnvironmentVariable::name)
        .orElse(own ? propertyName(cache, name) : "paddock.defaults." + name);
  }

  /**
   * If an invalid value came from an environment variable or a Spring Cloud refresh, drops the
   * value. The value with the next lower precedence then applies.
   *
   * @throws InvalidPropertyException if the value came from any other source
   */
  static <T> void dropInvalidOrThrow(
      String cache,
      PaddockProperties properties,
      String name,
      Function<CacheSettings, @Nullable T> setting,
      IllegalArgumentException reason) {
    var invalid =
        new InvalidPropertyException(
            sourcePropertyName(cache, properties, name, setting),
            // Allow for a missing value, because another thread may have dropped it already.
            get(cache, properties, setting).map(String::valueOf).orElse(""),
            reason);
    Optional<EnvironmentVariable> variable = findEnvironmentVariable(cache, properties, setting);
    if (variable.isPresent()) {
      CacheSettingsMap.environmentVariables(properties).remove(variable.get());
    } else if (CacheSettingsMap.of(properties).refreshedBySpringCloud) {
      CacheSettings holder =
          getIgnoringDefaults(cache, properties, setting).isPresent()
              ? requireNonNull(properties.getCaches().get(cache))
              : properties.getDefaults();
      new BeanWrapperImpl(holder)
          .setPropertyValue(Conventions.attributeNameToPropertyName(name), null);
    } else {
      throw invalid;
    }
    Logs.of(PaddockProperties.class).warn("Ignoring " + invalid.getMessage());
  }

  /** Returns the name of a cache's property, as it has to be written in a properties file. */
  public static String propertyName(String cache, String name) {
    return mapEntryPrefix("paddock.caches", cache) + "." + name;
  }

  static String mapEntryPrefix(String map, String key) {
    return key.matches("[A-Za-z0-9][\\w-]*") ? map + "." + key : bracketedPrefix(map, key);
  }

  /** Returns the property or environment variable for an option, or null for an unknown option. */
  static @Nullable String propertyNameForOption(
      String cache, PaddockProperties properties, String name) {
    Function<CacheSettings, ? extends @Nullable Object> setting =
        switch (name) {
          case "schema-version" -> CacheSettings::getSchemaVersion;
          case "overload-exceptions" -> CacheSettings::getOverloadExceptions;
          default ->
              ALL_OPTIONS.stream()
                  .filter(option -> option.name.equals(name))
                  .findAny()
                  .map(Option::propertyGetter)
                  .orElse(null);
        };
    if (setting == null) {
      return null;
    }
    return findEnvironmentVariable(cache, properties, setting)
        .map(EnvironmentVariable::name)
        .orElseGet(() -> cache.isEmpty() ? "paddock.defaults." + name : propertyName(cache, name));
  }

  /** Returns the prefix of a cache's properties in bracket notation, which works for any name. */
  public static String bracketedPrefix(String cache) {
    return bracketedPrefix("paddock.caches", cache);
  }

  /** Returns a cache's name as a YAML key, which needs quotes but no escaped colons or spaces. */
  public static String yamlKey(String cache) {
    return "\"[" + cache.replace("\\", "\\\\").replace("\"", "\\\"") + "]\":";
  }

  private static String bracketedPrefix(String map, String key) {
    StringBuilder text = new StringBuilder(map + "[");
    for (int i = 0; i < key.length(); i++) {
      char c = key.charAt(i);
      if (c < ' ' || c > '~') {
        text.append("\\u").append(HexFormat.of().toHexDigits(c));
      } else {
        text.append(":= \\".indexOf(c) < 0 ? "" : "\\").append(c);
      }
    }
    return text + "]";
  }

  private static int toIntBytes(DataSize size) {
    long bytes = size.toBytes();
    if (bytes < 0 || bytes > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("it must be between 0 and 2147483647 bytes, is " + bytes);
    }
    return (int) bytes;
  }

  private record Option<T>(
      String name,
      Function<CacheSettings, @Nullable T> propertyGetter,
      BiConsumer<CacheBuilder<Object, Object>, T> builderSetter,
      Function<CacheConfiguration<?, ?>, @Nullable Object> effectiveValue) {

    void applyToBuilder(
        String cache,
        PaddockProperties properties,
        CacheBuilder<Object, Object> builder,
        boolean ownOnly) {
      T chosen =
          (ownOnly
                  ? getIgnoringDefaults(cache, properties, propertyGetter)
                  : get(cache, properties, propertyGetter))
              .orElse(null);
      if (chosen == null) {
        return;
      }
      try {
        builderSetter.accept(builder, chosen);
      } catch (IllegalArgumentException e) {
        dropInvalidOrThrow(cache, properties, name, propertyGetter, e);
        applyToBuilder(cache, properties, builder, ownOnly);
      }
    }
  }
}
