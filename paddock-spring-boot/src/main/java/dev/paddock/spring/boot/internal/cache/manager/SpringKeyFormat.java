/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.KeyFormat;
import dev.paddock.KeyFormats;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.manager.value.TreeWriter;
import dev.paddock.spring.boot.internal.cache.manager.value.UnsupportedValueException;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Converts Spring's cache keys to bytes. A simple key is stored as its text. Several parameters
 * become {@code (eu,42)}, a record {@code \Route(a,b)}, and a list or array {@code \list(1,2)}.
 * Sets, maps and page requests follow the same pattern.
 *
 * <p>To keep different keys apart, a backslash escapes commas, parentheses and backslashes within a
 * part, and a leading parenthesis or backslash in a simple key.
 */
public final class SpringKeyFormat implements KeyFormat<Object> {
  public static final SpringKeyFormat INSTANCE = new SpringKeyFormat();

  private static final ClassValue<Boolean> OVERRIDES_TO_STRING =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return ClassUtils.getMethod(type, "toString").getDeclaringClass() != Object.class;
        }
      };

  private SpringKeyFormat() {}

  @Override
  public byte[] format(Object key) {
    if (isCompound(key)) {
      return KeyFormats.utf8(formatCompound(key));
    }
    if (key instanceof byte[] bytes) {
      return bytes.clone();
    }
    String text = formatSimple(key);
    if (!text.isEmpty() && (text.charAt(0) == '(' || text.charAt(0) == '\\')) {
      text = "\\" + text;
    }
    return KeyFormats.utf8(text);
  }

  /** Returns whether {@code RedisCacheManager} can turn a key of this type into text. */
  static boolean hasText(Object key) {
    return key.getClass().isArray() || OVERRIDES_TO_STRING.get(key.getClass());
  }

  private static boolean isCompound(Object key) {
    return key instanceof SimpleKey
        || key instanceof List<?>
        || key instanceof Set<?>
        || key instanceof Map<?, ?>
        // Match PageRequest exactly, because other Pageables may hold more, such as a cursor.
        || key.getClass() == PageRequest.class
        || (key instanceof Pageable page && page.isUnpaged())
        || key instanceof Record
        // As plain text, Optional.of("") would share the key of Optional.empty().
        || (key instanceof Optional<?> it && it.isPresent() && formatSimple(it).isEmpty())
        || (key.getClass().isArray() && !(key instanceof byte[]));
  }

  private static String formatCompound(Object key) {
    if (key instanceof SimpleKey simple) {
      return join("", parametersOf(simple));
    }
    if (key instanceof Optional<?> optional) {
      return join("\\optional", optional.stream().toArray());
    }
    if (key instanceof List<?> list) {
      return join("\\list", list.toArray());
    }
    if (key instanceof Set<?> set) {
      return joinSorted("\\set", set.stream().map(SpringKeyFormat::formatPart));
    }
    if (key instanceof Map<?, ?> map) {
      return joinSorted(
          "\\map",
          map.entrySet().stream()
              .map(e -> formatPart(e.getKey()) + "," + formatPart(e.getValue())));
    }
    if (key instanceof Record) {
      return "\\" + join(key.getClass().getSimpleName(), componentsOf(key));
    }
    if (key instanceof Pageable page) {
      return page.isPaged()
          ? join("\\page", new Object[] {page.getOffset(), page.getPageSize(), page.getSort()})
          : join("\\page", new Object[] {page.getSort()});
    }
    Object[] parts = new Object[Array.getLength(key)];
    for (int i = 0; i < parts.length; i++) {
      parts[i] = Array.get(key, i);
    }
    return join("\\list", parts);
  }

  private static String join(String name, @Nullable Object[] parts) {
    StringJoiner text = new StringJoiner(",", name + "(", ")");
    for (Object each : parts) {
      text.add(formatPart(each));
    }
    return text.toString();
  }

  /** Sorts the parts, because equal sets and maps may iterate in different orders. */
  private static String joinSorted(String name, Stream<String> parts) {
    return parts.sorted().collect(Collectors.joining(",", name + "(", ")"));
  }

  private static String formatPart(@Nullable Object part) {
    if (part == null) {
      return "\\0";
    }
    return isCompound(part) ? formatCompound(part) : escape(formatSimple(part));
  }

  private static String escape(String part) {
    if (part.isEmpty()) {
      // Mark an empty string, so that [""] and [] give different keys.
      return "\\e";
    }
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < part.length(); i++) {
      char c = part.charAt(i);
      if (c == ',' || c == '(' || c == ')' || c == '\\') {
        text.append('\\');
      }
      text.append(c);
    }
    return text.toString();
  }

  private static String formatSimple(Object key) {
    // Match Date exactly, because some of its java.sql subclasses do not support toInstant.
    if (key.getClass() == Date.class) {
      return ((Date) key).toInstant().toString();
    }
    if (key instanceof Locale locale) {
      return locale.toLanguageTag();
    }
    if (key instanceof Class<?> type) {
      return type.getName();
    }
    if (key instanceof byte[] bytes) {
      return HexFormat.of().formatHex(bytes);
    }
    if (key instanceof Optional<?> optional) {
      return optional.map(SpringKeyFormat::formatSimple).orElse("");
    }
    if (key instanceof Enum<?> constant) {
      return constant.name();
    }
    if (isCompound(key)) {
      return formatCompound(key);
    }
    // Use toString if the class overrides it, as RedisCacheManager does.
    return OVERRIDES_TO_STRING.get(key.getClass()) ? key.toString() : formatFields(key);
  }

  private static String formatFields(Object key) {
    String reason = "it has no fields";
    if (key.getClass() != Object.class) {
      try {
        return formatCompound(TreeWriter.write(key, type -> {}));
      } catch (UnsupportedValueException e) {
        reason = e.getMessage();
      }
    }
    throw new IllegalArgumentException(
        "a key of type "
            + key.getClass().getName()
            + " has no toString, and "
            + reason
            + ": give the annotation a key, key = \"#p0.id\" for example, or implement toString");
  }

  private static @Nullable Object[] parametersOf(SimpleKey key) {
    @Nullable Object[] found = SpringInternals.keyParameters(key);
    if (found == null) {
      throw new IllegalStateException(
          "the parameters of Spring's SimpleKey can't be read: give the annotation a key");
    }
    return found;
  }

  private static @Nullable Object[] componentsOf(Object key) {
    RecordComponent[] components = key.getClass().getRecordComponents();
    @Nullable Object[] values = new @Nullable Object[components.length];
    for (int i = 0; i < components.length; i++) {
      try {
        ReflectionUtils.makeAccessible(components[i].getAccessor());
        values[i] = components[i].getAccessor().invoke(key);
      } catch (IllegalAccessException | InvocationTargetException e) {
        throw new IllegalArgumentException(
            "the components of " + key.getClass().getName() + " can't be read", e);
      }
    }
    return values;
  }
}
