/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A property under {@code paddock.defaults} or {@code paddock.caches.<name>}, which is one row of
 * {@link CacheProperties}.
 *
 * @param readers the kinds of cache on which the property has an effect
 * @param setter passes the value to the engine, or is null if the Spring module reads it itself
 * @param effectiveValue returns the engine's value for the actuator, or null to show none
 */
public record CacheProperty<T>(
    String name,
    Function<CacheSettings, @Nullable T> getter,
    Set<Kind> readers,
    Set<Trait> traits,
    @Nullable BiConsumer<CacheBuilder<Object, Object>, T> setter,
    Function<CacheConfiguration<?, ?>, @Nullable Object> effectiveValue) {

  /** A kind of cache. The first three share an engine, whose options are those of ADOPTED. */
  public enum Kind {
    ADOPTED,
    CACHE_ASIDE,
    COORDINATED,
    OWN
  }

  /** A rule that holds for only some properties. */
  public enum Trait {
    /**
     * Only Paddock's own manager takes it from {@code paddock.defaults}, so that a default never
     * changes an application's entries or makes its reads lag.
     */
    BY_NAME,
    /** It matters only on a method's first cache, where the callers read and wait. */
    FIRST_CACHE,
    /** It configures a near cache. An adopted cache keeps its copies outside the engine. */
    NEAR,
    /** It decides whether Paddock handles a cache, so it also counts for an unprotected one. */
    SWITCH
  }

  /** Returns a property that sets an option of the engine. */
  CacheProperty<T> setsOption(
      BiConsumer<CacheBuilder<Object, Object>, T> setter,
      Function<CacheConfiguration<?, ?>, @Nullable Object> effectiveValue) {
    return new CacheProperty<>(name, getter, readers, traits, setter, effectiveValue);
  }
}
