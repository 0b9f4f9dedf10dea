/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The map behind {@code paddock.caches}. It keeps settings from environment variables in a separate
 * list, because a variable's name preserves neither the case nor the separators of a cache's name.
 */
public final class CacheSettingsMap extends LinkedHashMap<String, NamedCacheSettings> {
  private static final long serialVersionUID = 1;

  /** An environment variable that sets one property of one cache. */
  public record EnvironmentVariable(
      String name, String normalizedCacheName, CacheSettings settings) {}

  final transient List<EnvironmentVariable> environmentVariables = new CopyOnWriteArrayList<>();
  transient boolean hasReadEnvironment;

  /** Whether a Spring Cloud refresh has rebound the properties, which may then be invalid. */
  transient volatile boolean refreshedBySpringCloud;

  static CacheSettingsMap of(PaddockProperties properties) {
    return (CacheSettingsMap) properties.getCaches();
  }

  /** Returns the environment variables of all caches, highest precedence first. */
  public static List<EnvironmentVariable> environmentVariables(PaddockProperties properties) {
    return of(properties).environmentVariables;
  }

  public static List<EnvironmentVariable> environmentVariables(
      String cache, PaddockProperties properties) {
    List<EnvironmentVariable> all = environmentVariables(properties);
    if (all.isEmpty()) {
      return all;
    }
    String letters = normalize(cache);
    return all.stream().filter(each -> each.normalizedCacheName.equals(letters)).toList();
  }

  public static String normalize(String name) {
    StringBuilder letters = new StringBuilder();
    name.codePoints()
        .filter(Character::isLetterOrDigit)
        .map(Character::toLowerCase)
        .forEach(letters::appendCodePoint);
    return letters.toString();
  }
}
