/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.spring.boot.internal.settings.CacheProperty.AppliesTo;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Trait;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;

/**
 * Lists the cache properties that {@link CacheSettings} declares. The builders, the actuator and
 * the warnings all follow this list.
 */
public final class CacheProperties {
  private static final List<CacheProperty> ALL =
      Stream.of(BeanUtils.getPropertyDescriptors(NamedCacheSettings.class))
          .filter(property -> property.getReadMethod().isAnnotationPresent(AppliesTo.class))
          .map(CacheProperty::of)
          .sorted(Comparator.comparing(CacheProperty::name))
          .toList();

  private CacheProperties() {}

  static List<CacheProperty> all() {
    return ALL;
  }

  static @Nullable CacheProperty find(String name) {
    for (CacheProperty property : ALL) {
      if (property.name().equals(name)) {
        return property;
      }
    }
    return null;
  }

  public static boolean isReadBy(String name, Kind kind) {
    CacheProperty property = find(name);
    return property != null && property.readers().contains(kind);
  }

  public static boolean has(String name, Trait trait) {
    CacheProperty property = find(name);
    return property != null && property.traits().contains(trait);
  }
}
