/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.CacheBuilder;

/**
 * A bean that sets cache options for which there is no property, such as a fallback or a key
 * format.
 *
 * <pre>
 * &#64;Bean
 * PaddockCacheCustomizer fallback() {
 *   return (name, builder) -&gt; {
 *     if (name.equals("recommendations")) {
 *       builder.otherwise(Otherwise.fallback(key -&gt; List.of()));
 *     }
 *   };
 * }
 * </pre>
 *
 * <p>It is called before each cache of {@link PaddockCacheManager} is built, and more than once if
 * several threads ask for a new cache concurrently. It does not apply to caches adopted from a
 * {@code RedisCacheManager}.
 *
 * <p>Each option can be set only once, so setting one that a {@code paddock.*} property has set
 * throws {@link IllegalStateException}. Unless a customizer sets a key format, the cache uses
 * Paddock's format for Spring keys.
 */
@FunctionalInterface
public interface PaddockCacheCustomizer {
  /** Customizes a cache's builder, to which the {@code paddock.*} properties have been applied. */
  void customize(String name, CacheBuilder<Object, Object> builder);
}
