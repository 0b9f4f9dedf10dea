/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.intercept;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.NativeCaching;
import dev.paddock.spring.boot.internal.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.manager.CacheMethods;
import dev.paddock.spring.boot.internal.template.TemplateAsides;
import dev.paddock.spring.boot.internal.writer.CacheExpiry;
import dev.paddock.spring.boot.internal.writer.CacheGraph;
import java.beans.PropertyDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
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

/** Warns of cache properties that have no effect, or name no cache. */
final class IdleProperties {
  private static final Log log = Logs.named("PaddockAutoConfiguration");
  private static final String DEFAULTS = "paddock.defaults";
  private static final Set<String> SWITCHES =
      Set.of("adopt", "coordinate", "enabled", "protection");

  private final ConfigurableListableBeanFactory beans;
  private final PaddockProperties properties;
  private final boolean hasOwnManager;
  private final List<String> asides = new ArrayList<>();
  private final List<String> findings = new ArrayList<>();

  IdleProperties(ConfigurableListableBeanFactory beans, PaddockProperties properties) {
    this.beans = beans;
    this.properties = properties;
    this.hasOwnManager = !Beans.existing(beans, CacheMethods.class).isEmpty();
    Beans.existing(beans, TemplateAsides.class).forEach(each -> asides.addAll(each.names()));
  }

  void report(Set<String> annotated, Map<String, Verdict> verdicts) {
    check(DEFAULTS, properties.getDefaults(), null);
    Set<String> known = properties.getCaches().isEmpty() ? annotated : knownNames(annotated);
    properties
        .getCaches()
        .forEach(
            (name, settings) -> {
              if (known.contains(name)) {
                check("paddock.caches." + name, settings, verdicts.get(name));
                checkRefresh(name, verdicts.get(name));
              } else {
                checkUnknown(name, known);
              }
            });
    if (!findings.isEmpty()) {
      log.warn(String.join("\n  ", findings));
    }
  }

  private void check(String prefix, CacheSettings settings, @Nullable Verdict verdict) {
    boolean unknown = verdict == null || verdict.equals(Verdict.UNKNOWN);
    if (Verdict.ADOPTED.equals(verdict) || (unknown && !hasOwnManager)) {
      note(
          prefix,
          settings,
          name ->
              !SWITCHES.contains(name)
                  && !AdoptedOptions.NAMES.contains(name)
                  && !AdoptedOptions.OWN_NAMES.contains(name),
          "it applies only to Paddock's own cache manager");
      if (prefix.equals(DEFAULTS)) {
        note(
            prefix,
            settings,
            AdoptedOptions.OWN_NAMES::contains,
            "an adopted cache takes it only from paddock.caches.<name>");
      }
    } else if (Verdict.COORDINATED.equals(verdict)) {
      note(
          prefix,
          settings,
          name -> !SWITCHES.contains(name) && !AdoptedOptions.NAMES.contains(name),
          "Paddock only coordinates the loads of this cache");
    } else if (Verdict.NATIVE.equals(verdict)) {
      note(
          prefix,
          settings,
          Set.of("adopt", "protection")::contains,
          "the cache belongs to Paddock's own manager");
    } else if (verdict != null && !unknown) {
      note(prefix, settings, name -> !SWITCHES.contains(name), verdict.reason());
    }
  }

  private void checkRefresh(String name, @Nullable Verdict verdict) {
    AdoptedOptions options = new AdoptedOptions(name, properties);
    if (!Verdict.ADOPTED.equals(verdict) || !options.refreshesEarly()) {
      return;
    }
    // With several managers, it is not known here which one a method uses.
    List<@Nullable String> obstacles = new ArrayList<>();
    for (CacheManager manager : Beans.existing(beans, CacheManager.class)) {
      if (!new CacheGraph(manager).writerFields().isEmpty()) {
        obstacles.add(CacheExpiry.obstacle(manager, name, options));
      }
    }
    if (!obstacles.isEmpty() && !obstacles.contains(null)) {
      note(
          "paddock.caches." + name,
          requireNonNull(properties.getCaches().get(name)),
          property -> property.startsWith("early-refresh"),
          requireNonNull(obstacles.get(0)));
    }
  }

  private void note(String prefix, CacheSettings settings, Predicate<String> idle, String reason) {
    BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(settings);
    for (PropertyDescriptor property : bean.getPropertyDescriptors()) {
      String name = DataObjectPropertyName.toDashedForm(property.getName());
      if (property.getWriteMethod() != null
          && !ObjectUtils.isEmpty(bean.getPropertyValue(property.getName()))
          && idle.test(name)) {
        findings.add(prefix + "." + name + " has no effect: " + reason);
      }
    }
  }

  private void checkUnknown(String name, Set<String> known) {
    String prefix = "paddock.caches." + name + ".* ";
    for (String cache : known) {
      if (letters(cache).equalsIgnoreCase(letters(name))) {
        findings.add(
            prefix
                + "has no effect on the cache \""
                + cache
                + "\": write paddock.caches["
                + cache
                + "].*");
        return;
      }
    }
    if (known.stream().noneMatch(cache -> renames(name, cache))) {
      findings.add(
          prefix
              + "names no cache that is known at startup; it applies only if one is created later");
    }
  }

  /** A tenant manager may call the cache "plans" by a name such as "north:plans". */
  private static boolean renames(String name, String cache) {
    return name.matches("(.*\\P{Alnum})?" + Pattern.quote(cache) + "(\\P{Alnum}.*)?");
  }

  private static String letters(String name) {
    return name.replaceAll("[^\\p{L}\\p{N}]", "");
  }

  private Set<String> knownNames(Set<String> annotated) {
    Set<String> known = new TreeSet<>(annotated);
    known.addAll(asides);
    Binder.get(beans.getBean("environment", Environment.class))
        .bind("spring.cache.cache-names", Bindable.listOf(String.class))
        .ifBound(known::addAll);
    for (CacheManager manager : Beans.existing(beans, CacheManager.class)) {
      try {
        // Paddock's own manager lists every cache that has properties.
        if (new CacheGraph(manager).all(NativeCaching.class).findAny().isEmpty()) {
          known.addAll(manager.getCacheNames());
        }
      } catch (RuntimeException e) {
        log.debug("A cache manager cannot list its caches outside a request", e);
      }
    }
    return known;
  }
}
