/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps each cache that a manager renames to its <em>declared</em> names, those in the annotations.
 * A tenant manager may turn {@code plans} into {@code north:plans}. Each tenant normally keeps its
 * own engine, for separate meters and switches. Bounded and thread-safe.
 */
public final class CacheAliases {
  private static final int MAX_RENAMED_CACHES = 10_000;

  /**
   * The names in annotations that lead to one cache, such as {@code plans#1h} and {@code plans#5m}.
   *
   * @param configuredName the first name that has properties, or null if none has. The cache's
   *     actual name is tried before the declared names
   */
  private record Aliases(List<String> declaredNames, @Nullable String configuredName) {}

  private static final Aliases NO_ALIASES = new Aliases(List.of(), null);

  private final PaddockProperties properties;
  private final Map<String, Aliases> aliasesByActualName = new ConcurrentHashMap<>();

  CacheAliases(PaddockProperties properties) {
    this.properties = properties;
  }

  /**
   * Records that a manager renames {@code declaredName} to {@code name}. Returns false if the
   * rename is already known or does not fit.
   *
   * @param clearIfFull whether to clear a full map to make room. Later calls re-add the cleared
   *     names
   */
  boolean add(String declaredName, String name, boolean clearIfFull) {
    if (declaredNames(name).contains(declaredName)) {
      return false;
    }
    if (aliasesByActualName.size() >= MAX_RENAMED_CACHES) {
      if (!clearIfFull) {
        return false;
      }
      aliasesByActualName.clear();
    }
    aliasesByActualName.compute(
        name,
        (same, known) -> withDeclaredName(known == null ? NO_ALIASES : known, declaredName, name));
    return true;
  }

  private Aliases withDeclaredName(Aliases aliases, String declaredName, String name) {
    List<String> all =
        Stream.concat(aliases.declaredNames.stream(), Stream.of(declaredName)).distinct().toList();
    return new Aliases(
        all,
        Stream.concat(Stream.of(name), all.stream())
            .filter(each -> CacheOptions.isConfigured(each, properties))
            .findFirst()
            .orElse(null));
  }

  List<String> declaredNames(String name) {
    return aliasesByActualName.getOrDefault(name, NO_ALIASES).declaredNames;
  }

  public String configuredName(String name) {
    return requireNonNullElse(
        aliasesByActualName.getOrDefault(name, NO_ALIASES).configuredName, name);
  }

  /** Returns the name that reports and log messages use for a cache. Properties accept it too. */
  public String reportedName(String name) {
    Aliases origin = aliasesByActualName.get(name);
    return origin == null
        ? name
        : requireNonNullElse(origin.configuredName, origin.declaredNames.get(0));
  }

  /** Returns the actual names of the renamed caches that have no properties under any name. */
  public Stream<String> namesWithoutProperties() {
    return aliasesByActualName.entrySet().stream()
        .filter(cache -> cache.getValue().configuredName == null)
        .map(Map.Entry::getKey);
  }

  public boolean isPartOfRename(String name) {
    return aliasesByActualName.containsKey(name)
        || aliasesByActualName.values().stream()
            .anyMatch(origin -> origin.declaredNames.contains(name));
  }
}
