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
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/** Keeps each cache's mode, and passes it to the cache's engines. */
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

  /** A switch at runtime, and the properties at that moment. */
  private record Switch(ProtectionMode mode, Configured then) {
    /** A refresh may take further protection away, but must not undo an operator's switch. */
    ProtectionMode get(String cache, Configured now) {
      ProtectionMode configured = now.get(cache);
      return configured != then.get(cache) && configured.compareTo(mode) > 0 ? configured : mode;
    }
  }

  private final Environment environment;
  private final Configured atStartup;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Switch> switched = new ConcurrentHashMap<>();
  private final Map<AdoptedStore, Map<String, Coordinator>> engines = new HashMap<>();
  private Configured configured;
  private @Nullable Switch allSwitched;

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
      Switch last = switched.getOrDefault(cache, allSwitched);
      return last == null ? configured.get(cache) : last.get(cache, configured);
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
          switched.put(cache, new Switch(mode, configured));
          report("cache \"" + cache + "\"", mode);
        });
  }

  @Override
  public void setAll(ProtectionMode mode) {
    requireNonNull(mode, "mode");
    change(
        () -> {
          switched.clear();
          allSwitched = new Switch(mode, configured);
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
    if (!configured.equals(before)) {
      Map<String, String> modes = new TreeMap<>();
      engines
          .values()
          .forEach(byName -> byName.keySet().forEach(name -> modes.put(name, text(get(name)))));
      log.warn(
          "A refresh has changed the protection properties. The caches in use now have "
              + modes
              + ".");
    }
  }

  private static String text(ProtectionMode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  private static void report(String caches, ProtectionMode mode) {
    String message = "Protection of " + caches + " is switched to " + text(mode) + ".";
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
      apply(store, cache, engine);
    } finally {
      lock.unlock();
    }
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      engines.forEach(
          (store, byName) -> byName.forEach((cache, engine) -> apply(store, cache, engine)));
      // Only now, because a released caller may go on to claim a key of its method's next cache.
      engines.values().forEach(byName -> byName.values().forEach(Coordinator::releaseWaiters));
    } finally {
      lock.unlock();
    }
  }

  /** A switch at runtime may not have reached the other instances, whose loads rely on leases. */
  private void apply(AdoptedStore store, String cache, Coordinator engine) {
    ProtectionMode mode = get(cache);
    if (mode == ProtectionMode.ON) {
      store.connect();
    }
    boolean revokes = allSwitched != null || isSwitched(cache) || mode != atStartup.get(cache);
    engine.setBypass(
        mode == ProtectionMode.ON
            ? null
            : new Bypass(mode == ProtectionMode.OBSERVE ? engine.observation() : null, revokes));
  }
}
