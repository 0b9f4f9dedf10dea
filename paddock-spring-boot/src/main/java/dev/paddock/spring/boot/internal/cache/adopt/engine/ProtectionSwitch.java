/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.CacheSettingsMap;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyBinding;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/** Tracks whether each cache's protection is on, observing or off, and updates its engines. */
public final class ProtectionSwitch
    implements PaddockSwitch, ApplicationListener<ApplicationEvent> {
  private static final Log log = Logs.of(PaddockSwitch.class);
  private static final int MAX_CACHE_OVERRIDES = 1_024;

  /** Spring Cloud's property refresh event, matched by name because its class may be missing. */
  private static final String REFRESH_EVENT_CLASS =
      "org.springframework.cloud.context.environment.EnvironmentChangeEvent";

  /** A copy of the {@code protection} properties, unaffected when a refresh rebinds their bean. */
  private record ConfiguredModes(
      ProtectionMode defaultMode,
      Map<String, ProtectionMode> byName,
      Map<String, ProtectionMode> fromEnvironmentVariables) {
    static ConfiguredModes of(PaddockProperties properties) {
      Map<String, ProtectionMode> byName = new HashMap<>();
      for (String name : properties.getCaches().keySet()) {
        CacheOptions.getIgnoringDefaults(name, properties, CacheSettings::getProtection)
            .ifPresent(mode -> byName.put(name, mode));
      }
      Map<String, ProtectionMode> byVariable = new HashMap<>();
      for (CacheSettingsMap.EnvironmentVariable variable :
          CacheSettingsMap.environmentVariables(properties)) {
        byVariable.computeIfAbsent(
            variable.normalizedCacheName(), name -> variable.settings().getProtection());
      }
      return new ConfiguredModes(
          Objects.requireNonNullElse(properties.getDefaults().getProtection(), ProtectionMode.ON),
          byName,
          byVariable);
    }

    @Nullable ProtectionMode explicitMode(String cache) {
      return byName.getOrDefault(
          cache, fromEnvironmentVariables.get(CacheSettingsMap.normalize(cache)));
    }

    ProtectionMode modeFor(List<String> names) {
      return names.stream()
          .map(this::explicitMode)
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(defaultMode);
    }
  }

  private record ModeOverride(
      ProtectionMode mode, ConfiguredModes configuredModesWhenSet, long sequence) {
    /** Returns this override's mode, unless a later property refresh asks for less protection. */
    ProtectionMode effectiveMode(List<String> names, ConfiguredModes currentModes) {
      ProtectionMode configured = currentModes.modeFor(names);
      return configured != configuredModesWhenSet.modeFor(names) && configured.compareTo(mode) > 0
          ? configured
          : mode;
    }
  }

  private final Environment environment;
  private final ConfiguredModes modesAtStartup;
  private final CacheAliases aliases;
  private final Object lock = new Object();
  private final Map<String, ModeOverride> overrideByCache = new ConcurrentHashMap<>();
  private final Map<AdoptedStore, Map<String, Protector>> protectorsByStore = new HashMap<>();
  private ConfiguredModes configuredModes;
  private @Nullable ModeOverride overrideForAllCaches;
  private long overrideSequence;

  public ProtectionSwitch(PaddockProperties properties, Environment environment) {
    this.environment = environment;
    this.modesAtStartup = ConfiguredModes.of(properties);
    this.configuredModes = modesAtStartup;
    this.aliases = new CacheAliases(properties);
  }

  public CacheAliases aliases() {
    return aliases;
  }

  /**
   * Gives a renamed cache the mode of the name in its annotation.
   *
   * @param hasOwnSettings whether that name has properties or a mode that was set at runtime
   */
  public void onRenamed(String declaredName, String cache, boolean hasOwnSettings) {
    if (aliases.add(declaredName, cache, hasOwnSettings)) {
      synchronized (lock) {
        protectorsByStore.forEach((store, byName) -> {
          Protector engine = byName.get(cache);
          if (engine != null) {
            applyModeToEngine(store, cache, engine);
          }
        });
      }
    }
  }

  private List<String> actualAndDeclaredNames(String cache) {
    return Stream.concat(Stream.of(cache), aliases.declaredNames(cache).stream()).toList();
  }

  private @Nullable ModeOverride latestOverride(List<String> names) {
    return names.stream()
        .map(overrideByCache::get)
        .filter(Objects::nonNull)
        .max(Comparator.comparingLong(ModeOverride::sequence))
        .orElse(overrideForAllCaches);
  }

  @Override
  public ProtectionMode get(String cache) {
    requireNonNull(cache, "cache");
    synchronized (lock) {
      List<String> names = actualAndDeclaredNames(cache);
      ModeOverride last = latestOverride(names);
      return last == null
          ? configuredModes.modeFor(names)
          : last.effectiveMode(names, configuredModes);
    }
  }

  @Override
  public void set(String cache, ProtectionMode mode) {
    requireNonNull(mode, "mode");
    if (requireNonNull(cache, "cache").isEmpty()
        || cache.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "the name of a cache must not be empty or have control characters");
    }
    updateModes(() -> {
      if (overrideByCache.size() >= MAX_CACHE_OVERRIDES && !overrideByCache.containsKey(cache)) {
        throw new IllegalStateException(
            MAX_CACHE_OVERRIDES + " caches have been switched by name. Switch all caches instead.");
      }
      overrideByCache.put(cache, new ModeOverride(mode, configuredModes, ++overrideSequence));
      logSwitch("cache \"" + cache + "\"", mode);
    });
  }

  @Override
  public void setAll(ProtectionMode mode) {
    requireNonNull(mode, "mode");
    updateModes(() -> {
      overrideByCache.clear();
      overrideForAllCaches = new ModeOverride(mode, configuredModes, ++overrideSequence);
      logSwitch("all caches", mode);
    });
  }

  @Override
  public void reset() {
    updateModes(() -> {
      overrideByCache.clear();
      overrideForAllCaches = null;
      log.info("Protection of all caches follows their properties again.");
    });
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event.getClass().getName().equals(REFRESH_EVENT_CLASS)) {
      updateModes(this::reloadConfiguredModes);
    }
  }

  /** Keeps the previous mode if {@code protection} is invalid. Skips other invalid properties. */
  private record LenientBindHandler(ConfiguredModes previousModes) implements BindHandler {
    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) {
      if (target.getType().resolve() != ProtectionMode.class) {
        return null;
      }
      log.warn(name + " keeps its previous value. It must be on, observe or off.");
      return name.getElement(1, Form.UNIFORM).equals("defaults")
          ? previousModes.defaultMode
          : previousModes.explicitMode(name.getElement(2, Form.ORIGINAL));
    }
  }

  private void reloadConfiguredModes() {
    ConfiguredModes before = configuredModes;
    configuredModes =
        ConfiguredModes.of(PropertyBinding.bind(environment, new LenientBindHandler(before)));
    if (!configuredModes.equals(before)) {
      Map<String, String> modes = new TreeMap<>();
      protectorsByStore
          .values()
          .forEach(
              byName -> byName.keySet().forEach(name -> modes.put(name, lowerCaseName(get(name)))));
      log.warn(
          "A refresh has changed the protection properties. The caches in use now have "
              + Logs.escape(modes)
              + ".");
    }
  }

  private static String lowerCaseName(ProtectionMode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  private static void logSwitch(String caches, ProtectionMode mode) {
    String message = "Protection of " + caches + " is switched to " + lowerCaseName(mode) + ".";
    if (mode == ProtectionMode.ON) {
      log.info(message);
    } else {
      log.warn(message);
    }
  }

  /** Returns whether this cache's own mode was set at runtime, so that it needs its own engine. */
  public boolean hasModeOverride(String cache) {
    return overrideByCache.containsKey(cache);
  }

  void registerEngine(AdoptedStore store, String cache, Protector engine) {
    synchronized (lock) {
      protectorsByStore.keySet().removeIf(AdoptedStore::isClosed);
      protectorsByStore.computeIfAbsent(store, absent -> new HashMap<>()).put(cache, engine);
      applyModeToEngine(store, cache, engine);
    }
  }

  private void updateModes(Runnable change) {
    synchronized (lock) {
      change.run();
      protectorsByStore.forEach((store, byName) ->
          byName.forEach((cache, engine) -> applyModeToEngine(store, cache, engine)));
      // Apply all modes before releasing waiters. A released waiter may go on to load a key of
      // another cache, and must see that cache's new mode.
      protectorsByStore
          .values()
          .forEach(byName -> byName.values().forEach(Protector::releaseWaiters));
    }
  }

  /**
   * Applies a cache's mode to its engine. If protection was turned off after startup, writes still
   * revoke leases, because other instances may still be protected.
   */
  private void applyModeToEngine(AdoptedStore store, String cache, Protector engine) {
    ProtectionMode mode = get(cache);
    if (mode == ProtectionMode.ON) {
      store.connectInBackground();
    }
    List<String> names = actualAndDeclaredNames(cache);
    boolean revokes = latestOverride(names) != null || mode != modesAtStartup.modeFor(names);
    engine.setUnprotectedMode(
        mode == ProtectionMode.ON
            ? null
            : new UnprotectedMode(
                mode == ProtectionMode.OBSERVE ? engine.observeModeStats() : null, revokes));
    if (mode != ProtectionMode.ON) {
      store.nearCaches().dropCache(cache);
    }
  }
}
