/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One Redis key, or all that match a glob pattern. Each character of the text is one byte. */
public record KeyRange(String text, boolean isPattern) {
  public static final KeyRange ALL = new KeyRange("*", true);

  /**
   * The prefix of signal keys. If only the application can store a value, the engine takes the
   * lease on a signal key, and writes a short-lived entry there to wake the waiters.
   */
  public static final String SIGNAL_PREFIX = "pdk:adopted:signal:";

  private static final String CLEAR_MARK_SUFFIX = "pdk:cleared";
  private static final String GLOB_CHARACTERS = "*?[\\";

  public static KeyRange key(byte[] key) {
    return new KeyRange(new String(key, ISO_8859_1), false);
  }

  public static KeyRange pattern(byte[] pattern) {
    return new KeyRange(new String(pattern, ISO_8859_1), true);
  }

  public byte[] bytes() {
    return text.getBytes(ISO_8859_1);
  }

  public boolean hasSignalPrefix() {
    return text.startsWith(SIGNAL_PREFIX);
  }

  /** Converts between a value's own key and its {@linkplain #SIGNAL_PREFIX signal key}. */
  public KeyRange toggleSignalPrefix() {
    return new KeyRange(
        hasSignalPrefix() ? text.substring(SIGNAL_PREFIX.length()) : SIGNAL_PREFIX + text,
        isPattern);
  }

  public KeyRange withSignalPrefixLike(KeyRange other) {
    return hasSignalPrefix() == other.hasSignalPrefix() ? this : toggleSignalPrefix();
  }

  /**
   * Returns a pattern for all keys with a prefix. Returns null if this range does not start with
   * the prefix, or if the prefix is empty or has glob characters.
   */
  public @Nullable KeyRange widenedTo(String prefix) {
    String start = new String(prefix.getBytes(UTF_8), ISO_8859_1);
    return !start.isEmpty() && text.startsWith(start) && isLiteral(start)
        ? new KeyRange(start + "*", true)
        : null;
  }

  /** Returns the key that shows a recent clear of the cache that this range is in. */
  public KeyRange clearMark(String cacheName) {
    String name = new String((cacheName + "::").getBytes(UTF_8), ISO_8859_1);
    int start = text.indexOf(name);
    // Keep the key prefix, which an ACL may demand, and which tells tenants apart.
    String prefix = start < 0 ? SIGNAL_PREFIX : text.substring(0, start);
    return new KeyRange("pdk:adopted:{}:" + prefix + name + CLEAR_MARK_SUFFIX, false);
  }

  /** Returns the text up to the first glob character. */
  public String literalStart() {
    int end = 0;
    while (end < text.length() && GLOB_CHARACTERS.indexOf(text.charAt(end)) < 0) {
      end++;
    }
    return text.substring(0, end);
  }

  public boolean isClearMark() {
    return text.endsWith(CLEAR_MARK_SUFFIX);
  }

  private static boolean isLiteral(String text) {
    return text.chars().allMatch(c -> GLOB_CHARACTERS.indexOf(c) < 0);
  }

  public Predicate<KeyRange> matcher() {
    if (!isPattern) {
      return this::equals;
    }
    String start = text.endsWith("*") ? text.substring(0, text.length() - 1) : "*";
    if (isLiteral(start)) {
      return key -> key.text.startsWith(start);
    }
    Glob glob = new Glob(text);
    return key -> glob.matches(key.text);
  }
}
