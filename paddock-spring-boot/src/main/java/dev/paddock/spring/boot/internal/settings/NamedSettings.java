/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.PaddockProperties.NamedCacheSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The map behind {@code paddock.caches}. It keeps settings from environment variables in a separate
 * list, because a variable's name preserves neither the case nor the separators of a cache's name.
 */
public final class NamedSettings extends LinkedHashMap<String, NamedCacheSettings> {
  private static final long serialVersionUID = 1;

  /** An environment variable that sets one property of one cache. */
  public record Variable(String name, String cache, CacheSettings settings) {}

  final transient List<Variable> variables = new CopyOnWriteArrayList<>();
  transient boolean variablesRead;

  /** Whether a Spring Cloud refresh has rebound the properties, which may then be invalid. */
  transient volatile boolean refreshed;

  static NamedSettings of(PaddockProperties properties) {
    return (NamedSettings) properties.getCaches();
  }

  /** Returns the environment variables of all caches, highest precedence first. */
  public static List<Variable> variables(PaddockProperties properties) {
    return of(properties).variables;
  }

  public static List<Variable> variables(String cache, PaddockProperties properties) {
    List<Variable> all = variables(properties);
    if (all.isEmpty()) {
      return all;
    }
    String letters = normalize(cache);
    return all.stream().filter(each -> each.cache.equals(letters)).toList();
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
