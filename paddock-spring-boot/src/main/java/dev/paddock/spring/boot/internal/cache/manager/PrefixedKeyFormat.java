/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.KeyFormat;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.core.convert.ConversionService;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.util.DigestUtils;

/** Adds the application's computed prefix and key converters to {@link SpringKeyFormat}. */
final class PrefixedKeyFormat implements KeyFormat<Object> {
  private static final ConversionService DEFAULT_CONVERSION_SERVICE =
      RedisCacheConfiguration.defaultCacheConfig().getConversionService();

  private final RedisCacheSettings settings;
  private final CacheWarnings warnings;

  private record PrefixedKey(@Nullable String prefix, Object key) {}

  PrefixedKeyFormat(RedisCacheSettings settings) {
    this.settings = settings;
    this.warnings = new CacheWarnings(settings.cacheName());
  }

  /** Binds a key to the calling thread's prefix, for use later or on another thread. */
  Object bindPrefix(Object key) {
    return settings.computesPrefix() ? new PrefixedKey(settings.computedPrefix(), key) : key;
  }

  /** Returns the prefix that {@link #bindPrefix} has bound a key to, if any. */
  static @Nullable String prefixOf(Object boundKey) {
    return boundKey instanceof PrefixedKey bound ? bound.prefix : null;
  }

  @Nullable String currentPrefixTag() {
    return tagForPrefix(settings.computedPrefix());
  }

  @Nullable String tagOf(Object key) {
    return key instanceof PrefixedKey bound ? tagForPrefix(bound.prefix) : currentPrefixTag();
  }

  /** Hashes a prefix, which may be too long for a tag. A collision only clears extra values. */
  private static @Nullable String tagForPrefix(@Nullable String prefix) {
    return prefix == null ? null : "prefix:" + DigestUtils.md5DigestAsHex(prefix.getBytes(UTF_8));
  }

  @Override
  public byte[] format(Object key) {
    if (key instanceof PrefixedKey bound) {
      return format(bound.prefix, bound.key);
    }
    // Add no prefix to a byte array, because the actuator passes keys in their stored form.
    return format(key instanceof byte[] ? null : settings.computedPrefix(), key);
  }

  private byte[] format(@Nullable String prefix, Object key) {
    Object converted = applyCustomConverter(key);
    byte[] formatted;
    try {
      formatted = prepend(prefix, SpringKeyFormat.INSTANCE.format(converted));
    } catch (IllegalArgumentException e) {
      if (!SpringKeyFormat.hasText(converted)) {
        throw e;
      }
      return randomKey(converted.getClass(), String.valueOf(e.getMessage()));
    }
    if (formatted.length > maxBytes()) {
      return randomKey(
          "length",
          "a key has more than " + maxBytes() + " bytes: give the annotation a shorter key");
    }
    return formatted;
  }

  private static byte[] prepend(@Nullable String prefix, byte[] text) {
    if (prefix == null) {
      return text;
    }
    byte[] head = SpringKeyFormat.INSTANCE.format(new SimpleKey(prefix));
    return ByteBuffer.allocate(head.length + text.length).put(head).put(text).array();
  }

  /**
   * Returns a key that always misses. Throwing would fail a call that RedisCacheManager accepts.
   */
  private byte[] randomKey(Object warningSubject, String reason) {
    warnings.warnOnce(warningSubject, "every call is a miss, because " + reason);
    return SpringKeyFormat.INSTANCE.format(UUID.randomUUID());
  }

  private Object applyCustomConverter(Object key) {
    Class<?> type = key.getClass();
    // Never convert JDK types, SimpleKeys or records, so that existing entries keep their keys.
    if (type.getClassLoader() == null || key instanceof SimpleKey || key instanceof Record) {
      return key;
    }
    ConversionService service = settings.configuration().getConversionService();
    return service.canConvert(type, String.class)
            && !DEFAULT_CONVERSION_SERVICE.canConvert(type, String.class)
        ? requireNonNull(service.convert(key, String.class))
        : key;
  }
}
