/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.internal.Wording;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;

/** Replaces the builder option names in a cache's messages with its Spring property names. */
public class PropertyWording extends Wording {
  private static final Map<String, String> ENGINE_PROPERTIES =
      Map.of(
          "commandTimeout", "paddock.command-timeout",
          "connectTimeout", "paddock.connect-timeout",
          "maxConcurrentLoads", "paddock.max-concurrent-loads",
          "readFrom", "spring.data.redis.lettuce.read-from");

  /** Uses property names in the messages of the {@code Paddock} and {@code LeaseLock} beans. */
  public static class OfEngine extends Wording {
    @Override
    protected String name(String term) {
      return ENGINE_PROPERTIES.getOrDefault(term, term);
    }
  }

  private final Supplier<String> cache;
  private final PaddockProperties properties;

  /**
   * Creates the wording of a cache's messages.
   *
   * @param cache supplies the cache's name in {@code paddock.caches}, or "" if only defaults apply
   */
  public PropertyWording(Supplier<String> cache, PaddockProperties properties) {
    this.cache = cache;
    this.properties = properties;
  }

  /** Returns whether a cache property has an effect on this kind of cache. */
  protected boolean supports(String property) {
    return true;
  }

  @Override
  protected @Nullable String name(String term) {
    return switch (term) {
      case PERMITS ->
          CacheOptions.get(cache.get(), properties, CacheSettings::getLoadLimit)
              .map(limit -> CacheOptions.mapEntryPrefix("paddock.load-limits", limit) + ".permits")
              .orElse(term);
      case FALLBACK -> FALLBACK + " in a PaddockCacheCustomizer";
      case OUTBOX -> OUTBOX + " (paddock.outbox.enabled=true)";
      case CODEC -> null;
      case "loadLimit" -> "the load limit";
      case "maxValueBytes" -> propertyIfSupported("max-value-size", term);
      default -> propertyIfSupported(DataObjectPropertyName.toDashedForm(term), term);
    };
  }

  private @Nullable String propertyIfSupported(String name, String term) {
    String target = CacheOptions.propertyToSet(cache.get(), properties, name);
    if (target == null) {
      return term;
    }
    return supports(name) ? target : null;
  }

  @Override
  public String outageDescription() {
    return super.outageDescription()
        + " Calls run their method, and its result is not stored in Redis."
        + ifFailedWritesThrow(" Puts and evictions fail, and go to the CacheErrorHandler.");
  }

  protected final String ifFailedWritesThrow(String text) {
    return CacheOptions.get(cache.get(), properties, CacheSettings::getReturnWhenQueued)
            .orElse(false)
        ? ""
        : text;
  }
}
