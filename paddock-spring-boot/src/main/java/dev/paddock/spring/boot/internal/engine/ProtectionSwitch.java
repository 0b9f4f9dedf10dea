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
import dev.paddock.spring.boot.internal.CacheOptions;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.NamedSettings;
import dev.paddock.spring.boot.internal.PropertyBinding;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/** Keeps each cache's mode, and passes it to the cache's engines. The later change wins. */
public final class ProtectionSwitch
    implements PaddockSwitch, ApplicationListener<ApplicationEvent> {
  private static final Log log = Logs.of(PaddockSwitch.class);
  private static final int MAX_NAMES = 1_024;

  /** Compared by name, because Spring Cloud may be missing. */
  private static final String REFRESH =
      "org.springframework.cloud.context.environment.EnvironmentChangeEvent";

  /** The {@code protection} properties. A copy, because a refresh rebinds the properties bean. */
  private record Configured(
      ProtectionMode all,
      Map<String, ProtectionMode> byName,
      Map<String, ProtectionMode> byVariable) {
    static Configured of(PaddockProperties properties) {
      Map<String, ProtectionMode> byName = new HashMap<>();
      for (String name : properties.getCaches().keySet()) {
        CacheOptions.own(name, properties, CacheSettings::getProtection)
            .ifPresent(mode -> byName.put(name, mode));
      }
      Map<String, ProtectionMode> byVariable = new HashMap<>();
      for (NamedSettings.Variable variable : NamedSettings.variables(properties)) {
        byVariable.computeIfAbsent(variable.cache(), name -> variable.settings().getProtection());
      }
      return new Configured(
          Objects.requireNonNullElse(properties.getDefaults().getProtection(), ProtectionMode.ON),
          byName,
          byVariable);
    }

    @Nullable ProtectionMode own(String cache) {
      return byName.getOrDefault(cache, byVariable.get(NamedSettings.letters(cache)));
    }

    ProtectionMode get(String cache) {
      return Objects.requireNonNullElse(own(cache), all);
    }
  }

  private final Environment environment;
  private final Configured atStartup;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, ProtectionMode> switched = new ConcurrentHashMap<>();
  private final Map<AdoptedStore, Map<String, Coordinator>> engines = new HashMap<>();
  private Configured configured;
  private @Nullable ProtectionMode allSwitched;

  public ProtectionSwitch(PaddockProperties properties, Environment environment) {
    this.environment = environment;
    this.atStartup = Configured.of(properties);
    this.configured = atStartup;
  }

  @Override
  public ProtectionMode get(String cache) {
    requireNonNull(cache, "cache");
    lock.lock();
    try {
      return switched.getOrDefault(
          cache, allSwitched == null ? configured.get(cache) : allSwitched);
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
    change(
        () -> {
          if (switched.size() >= MAX_NAMES && !switched.containsKey(cache)) {
            throw new IllegalStateException(
                MAX_NAMES + " caches have been switched by name. Switch all caches instead.");
          }
          switched.put(cache, mode);
          report("cache \"" + cache + "\"", mode);
        });
  }

  @Override
  public void setAll(ProtectionMode mode) {
    requireNonNull(mode, "mode");
    change(
        () -> {
          switched.clear();
          allSwitched = mode;
          report("all caches", mode);
        });
  }

  @Override
  public void reset() {
    change(
        () -> {
          switched.clear();
          allSwitched = null;
          log.info("Protection of all caches follows their properties again.");
        });
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event.getClass().getName().equals(REFRESH)) {
      try {
        change(this::refresh);
      } catch (BindException e) {
        log.warn("Protection stays as it is, because " + e.getName() + " has an invalid value.");
      }
    }
  }

  private void refresh() {
    Configured before = configured;
    configured = Configured.of(PropertyBinding.bind(environment));
    if (configured.all != before.all) {
      allSwitched = null;
      switched.keySet().removeIf(name -> configured.own(name) == null);
      report("the caches without a setting of their own", configured.all);
    }
    Set<String> names = new TreeSet<>(before.byName.keySet());
    names.addAll(configured.byName.keySet());
    for (String name : names) {
      if (configured.byName.get(name) != before.byName.get(name)) {
        switched.put(name, configured.get(name));
        report("cache \"" + name + "\"", configured.get(name));
      }
    }
  }

  private static void report(String caches, ProtectionMode mode) {
    String message =
        "Protection of " + caches + " is switched to " + mode.name().toLowerCase(Locale.ROOT) + ".";
    if (mode == ProtectionMode.ON) {
      log.info(message);
    } else {
      log.warn(message);
    }
  }

  /** Whether a cache has been switched by name, and so needs an engine of its own. */
  boolean isSwitched(String cache) {
    return switched.containsKey(cache);
  }

  /** Makes an engine follow its cache's mode, until its store is closed. */
  void register(AdoptedStore store, String cache, Coordinator engine) {
    lock.lock();
    try {
      engines.keySet().removeIf(AdoptedStore::isClosed);
      engines.computeIfAbsent(store, absent -> new HashMap<>()).put(cache, engine);
      apply(cache, engine);
    } finally {
      lock.unlock();
    }
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      engines.values().forEach(byName -> byName.forEach(this::apply));
    } finally {
      lock.unlock();
    }
  }

  /** A switch at runtime may not have reached the other instances, whose loads rely on leases. */
  private void apply(String cache, Coordinator engine) {
    ProtectionMode mode = get(cache);
    boolean revokes = allSwitched != null || isSwitched(cache) || mode != atStartup.get(cache);
    engine.setBypass(
        mode == ProtectionMode.ON
            ? null
            : new Bypass(mode == ProtectionMode.OBSERVE ? engine.observation() : null, revokes));
  }
}
