/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.summary;

import static dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions.EVICT_AGAIN_AFTER;
import static dev.paddock.spring.boot.internal.settings.CacheSettingsMap.normalize;

import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.adopt.CacheExpiry;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.aside.TemplateAsideFactory;
import dev.paddock.spring.boot.internal.cache.manager.CacheMethods;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheProperties;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Trait;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.CacheSettingsMap;
import dev.paddock.spring.boot.internal.settings.CacheSettingsMap.EnvironmentVariable;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.beans.PropertyDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.cache.CacheManager;
import org.springframework.core.env.Environment;
import org.springframework.util.ObjectUtils;

/**
 * Warns of cache properties that have no effect, conflict, or name no known cache. It refuses a
 * {@code serve-stale-for} that cannot work.
 */
final class IneffectiveProperties {
  private static final Log log = Logs.named("PaddockAutoConfiguration");
  private static final String DEFAULTS_PREFIX = "paddock.defaults";
  private static final String MAX_CONCURRENT_LOADS_PROPERTY = "max-concurrent-loads";
  private static final String UNKNOWN_CACHE_MESSAGE =
      " names no cache that is known at startup; it applies only if one is created later";
  private static final String RUN_METHOD_MESSAGE =
      "=run-method has no effect on Paddock's own cache manager, where a caller whose wait runs"
          + " out gets a stale value or a FillTimeoutException";
  private static final String LOAD_LIMIT_ADVICE =
      "it applies only to Paddock's own cache manager. To limit other loads, define"
          + " paddock.load-limits.<name>.permits and set paddock.defaults.load-limit=<name>";

  private record Setting(String property, Object value, String nameAsWritten) {}

  private final ConfigurableListableBeanFactory beans;
  private final PaddockProperties properties;
  private final boolean hasOwnManager;
  private final Supplier<List<CacheGraph>> managerGraphs;
  private final List<String> cacheAsideNames = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  IneffectiveProperties(ConfigurableListableBeanFactory beans, PaddockProperties properties) {
    this.beans = beans;
    this.properties = properties;
    this.hasOwnManager = !Beans.existingSingletons(beans, CacheMethods.class).isEmpty();
    this.managerGraphs =
        Beans.memoize(() ->
            Beans.existingSingletons(beans, CacheManager.class).stream()
                .map(CacheGraph::new)
                .toList());
    Beans.existingSingletons(beans, TemplateAsideFactory.class)
        .forEach(each -> cacheAsideNames.addAll(each.namesCreatedDuringStartup()));
  }

  void checkAndWarn(
      Set<String> annotatedNames,
      Map<String, Verdict> verdicts,
      Map<String, String> firstCacheByName) {
    checkSettingsSupported(
        explicitSettings(properties.getDefaults(), name -> DEFAULTS_PREFIX + "." + name),
        null,
        true);
    checkProcessLimits(verdicts.values());
    Set<String> names = CacheOptions.cacheNames(properties);
    names.forEach(name -> warnings.addAll(new AdoptedOptions(name, properties).conflictWarnings()));
    Set<String> known = names.size() == 1 ? Set.of() : knownNames(annotatedNames);
    for (String name : known) {
      List<Setting> own = perCacheSettings(name);
      Verdict verdict =
          verdicts.getOrDefault(name, cacheAsideNames.contains(name) ? Verdict.ADOPTED : null);
      checkSettingsSupported(own, verdict, false);
      checkStaleValues(name, verdict);
      checkEarlyRefresh(name, own, verdicts.get(name));
      checkNearCache(name, own, verdicts.get(name));
      checkRepeatedEvictions(name, own, verdicts.get(name));
      checkFirstCacheProperties(own, firstCacheByName.getOrDefault(name, name));
      warnings.addAll(new AdoptedOptions(name, properties).conflictWarnings());
    }
    for (String name : properties.getCaches().keySet()) {
      // Skip entries that come from environment variables, which the next loop checks.
      if (!known.contains(name)
          && CacheSettingsMap.environmentVariables(name, properties).stream()
              .noneMatch(each -> each.normalizedCacheName().equals(name))) {
        checkUnknownCacheName(name, known);
        checkNearCache(name, perCacheSettings(name), null);
        checkRepeatedEvictions(name, perCacheSettings(name), null);
      }
    }
    for (EnvironmentVariable variable : CacheSettingsMap.environmentVariables(properties)) {
      if (known.stream()
          .noneMatch(name -> normalize(name).equals(variable.normalizedCacheName()))) {
        warnings.add(variable.name() + UNKNOWN_CACHE_MESSAGE);
      }
    }
    if (!warnings.isEmpty()) {
      log.warn(String.join("\n  ", warnings.stream().map(Logs::escape).toList()));
    }
  }

  private List<Setting> perCacheSettings(String cache) {
    List<Setting> own = new ArrayList<>();
    for (EnvironmentVariable variable : CacheSettingsMap.environmentVariables(cache, properties)) {
      own.addAll(explicitSettings(variable.settings(), name -> variable.name()));
    }
    CacheSettings named = properties.getCaches().get(cache);
    if (named != null) {
      for (Setting setting :
          explicitSettings(named, name -> CacheOptions.propertyName(cache, name))) {
        if (own.stream().noneMatch(each -> each.property.equals(setting.property))) {
          own.add(setting);
        }
      }
    }
    return own;
  }

  private static List<Setting> explicitSettings(
      CacheSettings settings, UnaryOperator<String> source) {
    List<Setting> set = new ArrayList<>();
    BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(settings);
    for (PropertyDescriptor property : bean.getPropertyDescriptors()) {
      String name = DataObjectPropertyName.toDashedForm(property.getName());
      Object value = bean.getPropertyValue(property.getName());
      if (property.getWriteMethod() != null && value != null && !ObjectUtils.isEmpty(value)) {
        set.add(new Setting(name, value, source.apply(name)));
      }
    }
    return set;
  }

  private void checkSettingsSupported(
      List<Setting> settings, @Nullable Verdict verdict, boolean defaults) {
    if (Verdict.OWN.equals(verdict) || (isUnknown(verdict) && hasOwnManager)) {
      settings.stream()
          .filter(setting -> setting.value == PaddockProperties.Otherwise.RUN_METHOD)
          .forEach(setting -> warnings.add(setting.nameAsWritten + RUN_METHOD_MESSAGE));
      addWarnings(
          settings, EVICT_AGAIN_AFTER::equals, "Paddock's own cache manager uses hold-off instead");
    }
    if (mayBeAdopted(verdict)) {
      addWarnings(settings, MAX_CONCURRENT_LOADS_PROPERTY::equals, LOAD_LIMIT_ADVICE);
      addWarnings(
          settings,
          isIgnoredBy(Kind.ADOPTED).and(name -> !name.equals(MAX_CONCURRENT_LOADS_PROPERTY)),
          "it applies only to Paddock's own cache manager");
      if (defaults) {
        addWarnings(
            settings,
            has(Trait.BY_NAME),
            "an adopted cache takes it only from paddock.caches.<name>");
      }
    } else if (Verdict.COORDINATED.equals(verdict)) {
      addWarnings(
          settings,
          isIgnoredBy(Kind.COORDINATED),
          "Paddock only coordinates the loads of this cache");
    } else if (Verdict.OWN.equals(verdict)) {
      addWarnings(
          settings,
          isIgnoredBy(Kind.OWN).and(name -> !name.equals(EVICT_AGAIN_AFTER)),
          "the cache belongs to Paddock's own manager");
    } else if (verdict != null && !isUnknown(verdict)) {
      addWarnings(settings, has(Trait.SWITCH).negate(), verdict.reason());
    }
  }

  /**
   * Never matches {@code coordinate}, which is an offer to protect a cache if nothing else does.
   */
  private static Predicate<String> isIgnoredBy(Kind kind) {
    return name -> !CacheProperties.isReadBy(name, kind) && !name.equals("coordinate");
  }

  private static Predicate<String> has(Trait trait) {
    return name -> CacheProperties.has(name, trait);
  }

  private void checkProcessLimits(Collection<Verdict> verdicts) {
    boolean others =
        !cacheAsideNames.isEmpty()
            || verdicts.stream()
                .anyMatch(
                    each -> !each.equals(Verdict.OWN) && (each.isProtected() || !hasOwnManager));
    String noEffect = " has no effect on adopted caches, coordinated caches and cache-aside: ";
    if (others && properties.getMaxConcurrentLoads() != null) {
      warnings.add("paddock." + MAX_CONCURRENT_LOADS_PROPERTY + noEffect + LOAD_LIMIT_ADVICE);
    }
    if (others && properties.getMaxQueuedLoads() != null) {
      warnings.add("paddock.max-queued-loads" + noEffect + "set paddock.defaults.max-queued-loads");
    }
  }

  private void checkFirstCacheProperties(List<Setting> settings, String firstCache) {
    List<Setting> ofFirst = perCacheSettings(firstCache);
    for (Setting setting : settings) {
      if (CacheProperties.has(setting.property, Trait.FIRST_CACHE)
          && ofFirst.stream()
              .noneMatch(each ->
                  each.property.equals(setting.property) && each.value.equals(setting.value))) {
        warnings.add(
            setting.nameAsWritten
                + " has no effect on calls that get their value from cache "
                + firstCache
                + ", which is read first: set "
                + CacheOptions.propertyName(firstCache, setting.property));
      }
    }
  }

  /** Fails the startup, because the application relies on stale values that it would not get. */
  private void checkStaleValues(String name, @Nullable Verdict verdict) {
    if (!mayBeAdopted(verdict)) {
      return;
    }
    AdoptedOptions options = new AdoptedOptions(name, properties);
    InvalidPropertyException error =
        options.serveStaleError(() ->
            cacheAsideNames.contains(name)
                ? null
                : CacheExpiry.whyNoStaleValues(managerGraphs.get(), name, options));
    if (error != null) {
      throw error;
    }
  }

  private void checkEarlyRefresh(String name, List<Setting> settings, @Nullable Verdict verdict) {
    AdoptedOptions options = new AdoptedOptions(name, properties);
    if (!Verdict.ADOPTED.equals(verdict) || !options.refreshesEarly()) {
      return;
    }
    String obstacle = CacheExpiry.whyNoEarlyRefresh(managerGraphs.get(), name, options);
    if (obstacle != null) {
      addWarnings(settings, property -> property.startsWith("early-refresh"), obstacle);
    }
  }

  private void checkNearCache(String name, List<Setting> settings, @Nullable Verdict verdict) {
    if (settings.stream().noneMatch(each -> CacheProperties.has(each.property, Trait.NEAR))) {
      return;
    }
    String obstacle = null;
    if (verdict == null && cacheAsideNames.contains(name)) {
      obstacle = "a cache-aside always reads Redis";
    } else if (mayBeAdopted(verdict)) {
      obstacle = new AdoptedOptions(name, properties).whyNoNearCache();
      if (obstacle == null) {
        obstacle = CacheExpiry.whyNoNearCache(managerGraphs.get(), name);
      }
    }
    if (obstacle != null) {
      addWarnings(settings, has(Trait.NEAR), obstacle);
    }
  }

  private void checkRepeatedEvictions(
      String name, List<Setting> settings, @Nullable Verdict verdict) {
    if (settings.stream().noneMatch(each -> each.property.equals(EVICT_AGAIN_AFTER))) {
      return;
    }
    String obstacle = null;
    if (verdict == null && cacheAsideNames.contains(name)) {
      obstacle = "a cache-aside does not repeat its deletes";
    } else if (mayBeAdopted(verdict)) {
      obstacle = CacheExpiry.whyNoRepeatedEvictions(managerGraphs.get());
    }
    if (obstacle != null) {
      addWarnings(settings, EVICT_AGAIN_AFTER::equals, obstacle);
    }
  }

  private boolean mayBeAdopted(@Nullable Verdict verdict) {
    return Verdict.ADOPTED.equals(verdict) || (isUnknown(verdict) && !hasOwnManager);
  }

  private static boolean isUnknown(@Nullable Verdict verdict) {
    return verdict == null
        || verdict.equals(Verdict.UNKNOWN)
        || verdict.equals(Verdict.ADOPTED_OR_COORDINATED);
  }

  private void addWarnings(List<Setting> settings, Predicate<String> isIgnored, String reason) {
    for (Setting setting : settings) {
      if (isIgnored.test(setting.property)) {
        warnings.add(setting.nameAsWritten + " has no effect: " + reason);
      }
    }
  }

  private void checkUnknownCacheName(String name, Set<String> knownNames) {
    String all = CacheOptions.propertyName(name, "*");
    for (String cache : knownNames) {
      if (normalize(cache).equals(normalize(name))) {
        warnings.add(
            all
                + " has no effect on the cache \""
                + cache
                + "\": write "
                + CacheOptions.bracketedPrefix(cache)
                + ".* in a properties file, or in YAML the key "
                + CacheOptions.yamlKey(cache)
                + " under paddock.caches");
        return;
      }
    }
    if (knownNames.stream().noneMatch(cache -> isTenantVariant(name, cache))) {
      warnings.add(all + UNKNOWN_CACHE_MESSAGE);
    }
  }

  /** Returns whether a name looks like a tenant's variant, such as "north:plans" for "plans". */
  private static boolean isTenantVariant(String name, String cache) {
    return name.matches("(.*\\P{Alnum})?" + Pattern.quote(cache) + "(\\P{Alnum}.*)?");
  }

  private Set<String> knownNames(Set<String> annotatedNames) {
    Set<String> known = new TreeSet<>(annotatedNames);
    known.addAll(cacheAsideNames);
    Binder.get(beans.getBean("environment", Environment.class))
        .bind("spring.cache.cache-names", Bindable.listOf(String.class))
        .ifBound(known::addAll);
    for (CacheManager manager : Beans.existingSingletons(beans, CacheManager.class)) {
      try {
        // Skip Paddock's own manager, which lists every configured name, even a misspelled one.
        if (new CacheGraph(manager).nodesOfType(OwnCacheMarker.class).findAny().isEmpty()) {
          known.addAll(manager.getCacheNames());
        }
      } catch (RuntimeException e) {
        log.debug("A cache manager cannot list its caches outside a request", e);
      }
    }
    return known;
  }
}
