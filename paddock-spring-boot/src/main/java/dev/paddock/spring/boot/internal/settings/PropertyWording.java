/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.internal.OptionWording;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;

/** Replaces the builder option names in a cache's messages with its Spring property names. */
public class PropertyWording extends OptionWording {
  private static final Map<String, String> PROPERTY_BY_ENGINE_OPTION =
      Map.of(
          "commandTimeout", "paddock.command-timeout",
          "connectTimeout", "paddock.connect-timeout",
          "maxConcurrentLoads", "paddock.max-concurrent-loads",
          "readFrom", "spring.data.redis.lettuce.read-from");

  /** Uses property names in the messages of the {@code Paddock} and {@code LeaseLock} beans. */
  public static class OfEngine extends OptionWording {
    @Override
    protected String userFacingName(String term) {
      return PROPERTY_BY_ENGINE_OPTION.getOrDefault(term, term);
    }
  }

  private final Supplier<String> cacheName;
  private final PaddockProperties properties;

  /** {@code cacheName} gives the name under {@code paddock.caches}, or "" for the defaults. */
  public PropertyWording(Supplier<String> cacheName, PaddockProperties properties) {
    this.cacheName = cacheName;
    this.properties = properties;
  }

  /** Returns whether a cache property has an effect on this kind of cache. */
  protected boolean supports(String property) {
    return true;
  }

  @Override
  protected @Nullable String userFacingName(String term) {
    return switch (term) {
      case PERMITS_TERM ->
          CacheOptions.get(cacheName.get(), properties, CacheSettings::getLoadLimit)
              .map(limit -> LoadLimits.prefixOf(limit) + ".permits")
              .orElse(term);
      case FALLBACK_TERM -> FALLBACK_TERM + " in a PaddockCacheCustomizer";
      case OUTBOX_TERM -> OUTBOX_TERM + " (paddock.outbox.enabled=true)";
      case CODEC_TERM, REFRESH_ON_CALLER_TERM, RUN_METHOD_TERM -> null;
      case "loadLimit" -> "the load limit";
      case "maxValueBytes" -> propertyIfSupported("max-value-size", term);
      default -> propertyIfSupported(DataObjectPropertyName.toDashedForm(term), term);
    };
  }

  private @Nullable String propertyIfSupported(String name, String term) {
    String target = CacheOptions.propertyNameForOption(cacheName.get(), properties, name);
    if (target == null) {
      return term;
    }
    return supports(name) ? target : null;
  }

  @Override
  public String outageDescription() {
    return super.outageDescription()
        + " Calls run their method, and its result is not stored in Redis."
        + textIfWritesThrow(" Puts and evictions fail, and go to the CacheErrorHandler.");
  }

  protected final String textIfWritesThrow(String text) {
    return CacheOptions.get(cacheName.get(), properties, CacheSettings::getReturnWhenQueued)
            .orElse(false)
        ? ""
        : text;
  }
}
