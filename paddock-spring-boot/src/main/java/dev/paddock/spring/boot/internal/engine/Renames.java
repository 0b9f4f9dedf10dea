/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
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
public final class Renames {
  private static final int MAX_NAMES = 10_000;

  /**
   * The names in annotations that lead to one cache, such as {@code plans#1h} and {@code plans#5m}.
   *
   * @param configured the first name with properties, trying the actual name first; null if none
   */
  private record Origin(List<String> declared, @Nullable String configured) {}

  private static final Origin NONE = new Origin(List.of(), null);

  private final PaddockProperties properties;
  private final Map<String, Origin> origins = new ConcurrentHashMap<>();

  Renames(PaddockProperties properties) {
    this.properties = properties;
  }

  /**
   * Records that a manager renames {@code declared} to {@code name}. Returns whether it was added.
   *
   * @param needed whether to clear a full map to make room. Renames are recorded again on next use
   */
  boolean add(String declared, String name, boolean needed) {
    if (declaredNames(name).contains(declared)) {
      return false;
    }
    if (origins.size() >= MAX_NAMES) {
      if (!needed) {
        return false;
      }
      origins.clear();
    }
    origins.compute(
        name, (same, known) -> withDeclaredName(known == null ? NONE : known, declared, name));
    return true;
  }

  private Origin withDeclaredName(Origin known, String declared, String name) {
    List<String> all =
        Stream.concat(known.declared.stream(), Stream.of(declared)).distinct().toList();
    return new Origin(
        all,
        Stream.concat(Stream.of(name), all.stream())
            .filter(each -> CacheOptions.isConfigured(each, properties))
            .findFirst()
            .orElse(null));
  }

  /** Returns a cache's names in annotations, or an empty list if it is not known to be renamed. */
  List<String> declaredNames(String name) {
    return origins.getOrDefault(name, NONE).declared;
  }

  /** Returns the name under which a cache's properties are set. */
  public String configuredName(String name) {
    return requireNonNullElse(origins.getOrDefault(name, NONE).configured, name);
  }

  /** Returns the name that reports and log messages use for a cache. Properties accept it too. */
  public String reportedName(String name) {
    Origin origin = origins.get(name);
    return origin == null ? name : requireNonNullElse(origin.configured, origin.declared.get(0));
  }

  public boolean appearsInRename(String name) {
    return origins.containsKey(name)
        || origins.values().stream().anyMatch(origin -> origin.declared.contains(name));
  }
}
