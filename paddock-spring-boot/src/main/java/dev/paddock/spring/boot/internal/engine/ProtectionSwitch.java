/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.claim.Bypass;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.NamedSettings;
import dev.paddock.spring.boot.internal.settings.PropertyBinding;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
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
  private static final int MAX_NAMES = 1_024;

  /** The name of Spring Cloud's property refresh event, whose class may be missing. */
  private static final String REFRESH_EVENT_CLASS =
      "org.springframework.cloud.context.environment.EnvironmentChangeEvent";

  /** The {@code protection} properties. A copy, because a refresh rebinds the properties bean. */
  private record ConfiguredModes(
      ProtectionMode defaultMode,
      Map<String, ProtectionMode> byName,
      Map<String, ProtectionMode> byVariable) {
    static ConfiguredModes of(PaddockProperties properties) {
      Map<String, ProtectionMode> byName = new HashMap<>();
      for (String name : properties.getCaches().keySet()) {
        CacheOptions.getPerCache(name, properties, CacheSettings::getProtection)
            .ifPresent(mode -> byName.put(name, mode));
      }
      Map<String, ProtectionMode> byVariable = new HashMap<>();
      for (NamedSettings.Variable variable : NamedSettings.variables(properties)) {
        byVariable.computeIfAbsent(variable.cache(), name -> variable.settings().getProtection());
      }
      return new ConfiguredModes(
          Objects.requireNonNullElse(properties.getDefaults().getProtection(), ProtectionMode.ON),
          byName,
          byVariable);
    }

    @Nullable ProtectionMode explicitMode(String cache) {
      return byName.getOrDefault(cache, byVariable.get(NamedSettings.normalize(cache)));
    }

    ProtectionMode get(List<String> names) {
      return names.stream()
          .map(this::explicitMode)
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(defaultMode);
    }
  }

  private record Switch(ProtectionMode mode, ConfiguredModes configuredAtSwitch, long sequence) {
    /** Returns the mode that was set, unless a later property refresh reduced protection. */
    ProtectionMode effectiveMode(List<String> names, ConfiguredModes now) {
      ProtectionMode configured = now.get(names);
      return configured != configuredAtSwitch.get(names) && configured.compareTo(mode) > 0
          ? configured
          : mode;
    }
  }

  private final Environment environment;
  private final ConfiguredModes modesAtStartup;
  private final Renames renames;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Switch> switchByCache = new ConcurrentHashMap<>();
  private final Map<AdoptedStore, Map<String, Coordinator>> engines = new HashMap<>();
  private ConfiguredModes configured;
  private @Nullable Switch switchForAllCaches;
  private long switchCount;

  public ProtectionSwitch(PaddockProperties properties, Environment environment) {
    this.environment = environment;
    this.modesAtStartup = ConfiguredModes.of(properties);
    this.configured = modesAtStartup;
    this.renames = new Renames(properties);
  }

  public Renames renames() {
    return renames;
  }

  /**
   * Gives a renamed cache the mode of the name in its annotation.
   *
   * @param needed whether that name has properties or a mode that was set at runtime
   */
  public void onRenamed(String declared, String cache, boolean needed) {
    if (renames.add(declared, cache, needed)) {
      lock.lock();
      try {
        engines.forEach(
            (store, byName) -> {
              Coordinator engine = byName.get(cache);
              if (engine != null) {
                apply(store, cache, engine);
              }
            });
      } finally {
        lock.unlock();
      }
    }
  }

  private List<String> actualAndDeclaredNames(String cache) {
    return Stream.concat(Stream.of(cache), renames.declaredNames(cache).stream()).toList();
  }

  private @Nullable Switch lastSwitch(List<String> names) {
    return names.stream()
        .map(switchByCache::get)
        .filter(Objects::nonNull)
        .max(Comparator.comparingLong(Switch::sequence))
        .orElse(switchForAllCaches);
  }

  @Override
  public ProtectionMode get(String cache) {
    requireNonNull(cache, "cache");
    lock.lock();
    try {
      List<String> names = actualAndDeclaredNames(cache);
      Switch last = lastSwitch(names);
      return last == null ? configured.get(names) : last.effectiveMode(names, configured);
    } finally {
      lock.unlock();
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
    updateModes(
        () -> {
          if (switchByCache.size() >= MAX_NAMES && !switchByCache.containsKey(cache)) {
            throw new IllegalStateException(
                MAX_NAMES + " caches have been switched by name. Switch all caches instead.");
          }
          switchByCache.put(cache, new Switch(mode, configured, ++switchCount));
          logSwitch("cache \"" + cache + "\"", mode);
        });
  }

  @Override
  public void setAll(ProtectionMode mode) {
    requireNonNull(mode, "mode");
    updateModes(
        () -> {
          switchByCache.clear();
          switchForAllCaches = new Switch(mode, configured, ++switchCount);
          logSwitch("all caches", mode);
        });
  }

  @Override
  public void reset() {
    updateModes(
        () -> {
          switchByCache.clear();
          switchForAllCaches = null;
          log.info("Protection of all caches follows their properties again.");
        });
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event.getClass().getName().equals(REFRESH_EVENT_CLASS)) {
      updateModes(this::refresh);
    }
  }

  /** Keeps the previous mode if {@code protection} is invalid, and skips other invalid values. */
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

  private void refresh() {
    ConfiguredModes before = configured;
    configured =
        ConfiguredModes.of(PropertyBinding.bind(environment, new LenientBindHandler(before)));
    if (!configured.equals(before)) {
      Map<String, String> modes = new TreeMap<>();
      engines
          .values()
          .forEach(byName -> byName.keySet().forEach(name -> modes.put(name, text(get(name)))));
      log.warn(
          "A refresh has changed the protection properties. The caches in use now have "
              + Logs.escaped(modes)
              + ".");
    }
  }

  private static String text(ProtectionMode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  private static void logSwitch(String caches, ProtectionMode mode) {
    String message = "Protection of " + caches + " is switched to " + text(mode) + ".";
    if (mode == ProtectionMode.ON) {
      log.info(message);
    } else {
      log.warn(message);
    }
  }

  /** Returns whether this cache's own mode was set at runtime, so that it needs its own engine. */
  public boolean isSwitched(String cache) {
    return switchByCache.containsKey(cache);
  }

  /** Makes an engine follow its cache's mode, until its store is closed. */
  void register(AdoptedStore store, String cache, Coordinator engine) {
    lock.lock();
    try {
      engines.keySet().removeIf(AdoptedStore::isClosed);
      engines.computeIfAbsent(store, absent -> new HashMap<>()).put(cache, engine);
      apply(store, cache, engine);
    } finally {
      lock.unlock();
    }
  }

  private void updateModes(Runnable change) {
    lock.lock();
    try {
      change.run();
      engines.forEach(
          (store, byName) -> byName.forEach((cache, engine) -> apply(store, cache, engine)));
      // Release waiters last, because they may go on to load a key of another cache whose mode is
      // changing too.
      engines.values().forEach(byName -> byName.values().forEach(Coordinator::releaseWaiters));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Applies a cache's mode to its engine. If protection was turned off after startup, writes still
   * revoke leases, because other instances may still have it on.
   */
  private void apply(AdoptedStore store, String cache, Coordinator engine) {
    ProtectionMode mode = get(cache);
    if (mode == ProtectionMode.ON) {
      store.connect();
    }
    List<String> names = actualAndDeclaredNames(cache);
    boolean revokes = lastSwitch(names) != null || mode != modesAtStartup.get(names);
    engine.setBypass(
        mode == ProtectionMode.ON
            ? null
            : new Bypass(mode == ProtectionMode.OBSERVE ? engine.observation() : null, revokes));
  }
}
