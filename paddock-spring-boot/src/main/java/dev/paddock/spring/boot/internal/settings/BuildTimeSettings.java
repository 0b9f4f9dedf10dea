/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * The properties that decide which of Paddock's beans exist, as Spring's ahead-of-time processing
 * saw them. Only a processed application has this bean.
 */
public final class BuildTimeSettings {
  public static final String BEAN_NAME = "paddockBuildTimeSettings";

  private static final String ENABLED = "paddock.enabled";
  private static final String ENDPOINT_BEAN = "paddockEndpoint";

  /**
   * A property that a condition reads.
   *
   * @param reader describes as much of the value as the condition depends on
   * @param appliedByBean a bean that, if it exists, makes the value at run time apply after all
   */
  private record Setting(
      String name, BiFunction<Binder, String, String> reader, @Nullable String appliedByBean) {
    String read(Environment environment) {
      try {
        return reader.apply(Binder.get(environment), name);
      } catch (BindException e) {
        // Don't fail, because the application may never use this property.
        return "invalid";
      }
    }
  }

  private static final List<Setting> SETTINGS =
      List.of(
          new Setting(ENABLED, (binder, name) -> flag(binder, name, "true"), null),
          new Setting(
              "paddock.outbox.enabled", (binder, name) -> flag(binder, name, "false"), null),
          new Setting("paddock.report-interval", BuildTimeSettings::text, "paddockReportLog"),
          new Setting("spring.cache.type", BuildTimeSettings::text, null),
          new Setting("management.health.paddock.enabled", BuildTimeSettings::healthFlag, null),
          new Setting(
              "management.endpoints.web.exposure.include",
              BuildTimeSettings::exposure,
              ENDPOINT_BEAN),
          new Setting(
              "management.endpoint.paddock.access", BuildTimeSettings::text, ENDPOINT_BEAN));

  private final Map<String, String> values;

  /** Called by generated code, with the result of {@link #read}. */
  public BuildTimeSettings(Map<String, String> values) {
    this.values = values;
  }

  /** Returns the current values by property name, in a fixed order. */
  public static Map<String, String> read(Environment environment) {
    Map<String, String> values = new LinkedHashMap<>();
    SETTINGS.forEach(setting -> values.put(setting.name(), setting.read(environment)));
    return values;
  }

  boolean isPaddockEnabled() {
    return Boolean.parseBoolean(values.get(ENABLED));
  }

  /** Describes each property that has changed since the build, without effect. */
  List<String> ignoredChanges(Environment environment, BeanFactory beans) {
    List<String> changes = new ArrayList<>();
    for (Setting setting : SETTINGS) {
      String built = values.get(setting.name());
      String now = setting.read(environment);
      String bean = setting.appliedByBean();
      boolean matters = isPaddockEnabled() || setting.name().equals(ENABLED);
      if (matters && !now.equals(built) && (bean == null || !beans.containsBean(bean))) {
        changes.add(setting.name() + " was " + built + " at build time, and is " + now + " now");
      }
    }
    return changes;
  }

  private static String flag(Binder binder, String name, String byDefault) {
    return binder.bind(name, Boolean.class).map(Object::toString).orElseGet(() -> byDefault);
  }

  private static String healthFlag(Binder binder, String name) {
    return flag(binder, name, flag(binder, "management.health.defaults.enabled", "true"));
  }

  private static String text(Binder binder, String name) {
    return binder.bind(name, String.class).orElseGet(() -> "not set").toLowerCase(Locale.ROOT);
  }

  private static String exposure(Binder binder, String name) {
    List<String> ids = binder.bind(name, Bindable.listOf(String.class)).orElseGet(List::of);
    return ids.contains("paddock") || ids.contains("*")
        ? "a list with paddock"
        : "a list without paddock";
  }
}
