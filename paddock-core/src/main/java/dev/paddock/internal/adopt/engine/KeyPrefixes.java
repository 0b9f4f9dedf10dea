/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptySet;
import static java.util.Collections.singleton;

import dev.paddock.internal.adopt.KeyRange;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a cache's keys by the prefixes that the application has configured. Thread-safe.
 *
 * <p>A prefix may depend on the request, so a cache can have one for each tenant. If it has the
 * form {@code <tenant><name>::}, or is not known, then Spring's {@code <name>::} identifies the
 * keys of all tenants.
 */
final class KeyPrefixes {
  /** Limits both the prefixes and the lookups that find none. */
  private static final int MAX_PREFIXES = 64;

  private final String cacheName;
  private final String usualPrefix;
  private final Set<String> prefixes = new CopyOnWriteArraySet<>();
  private final AtomicInteger futileLookups = new AtomicInteger();
  private volatile boolean isConfigurationKnown;
  private volatile boolean hasTextBeforeName;

  KeyPrefixes(String cacheName) {
    this.cacheName = cacheName;
    this.usualPrefix = asKeyText(cacheName + "::");
  }

  private static String asKeyText(String text) {
    return KeyRange.key(text.getBytes(UTF_8)).text();
  }

  /** Looks up the prefix if that of the key is new, or, without a key, if none is known. */
  void learn(byte @Nullable [] key, Supplier<@Nullable String> lookUp) {
    if (futileLookups.get() >= MAX_PREFIXES || prefixes.size() >= MAX_PREFIXES || isKnown(key)) {
      return;
    }
    String prefix = lookUp.get();
    if (prefix != null && !prefix.isEmpty()) {
      prefixes.add(asKeyText(prefix));
    }
    // Check the key too, because a subclass of Spring's cache may add text of its own.
    if ((prefix != null && asKeyText(prefix).indexOf(usualPrefix) > 0)
        || (key != null && KeyRange.key(key).text().indexOf(usualPrefix) > 0)) {
      hasTextBeforeName = true;
    }
    if (prefix != null) {
      isConfigurationKnown = true;
    }
    if (!isKnown(key)) {
      futileLookups.incrementAndGet();
    }
  }

  private boolean isKnown(byte @Nullable [] key) {
    if (key == null) {
      return isConfigurationKnown;
    }
    for (String prefix : prefixes) {
      if (startsWith(key, prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Does not copy the key, because this runs on every hit. */
  private static boolean startsWith(byte[] key, String prefix) {
    int same = 0;
    while (same < Math.min(key.length, prefix.length())
        && Byte.toUnsignedInt(key[same]) == prefix.charAt(same)) {
      same++;
    }
    return same == prefix.length();
  }

  /** Returns the clear marks of the prefixes that a range's keys may have. */
  Set<KeyRange> clearMarksOf(KeyRange range) {
    String start = range.isPattern() ? range.literalStart() : range.text();
    if ((hasTextBeforeName || !isConfigurationKnown) && start.contains(usualPrefix)) {
      return singleton(new KeyRange(start, false).clearMark(cacheName));
    }
    Set<KeyRange> marks = emptySet();
    for (String prefix : isConfigurationKnown ? prefixes : singleton(usualPrefix)) {
      if (start.startsWith(prefix) || (range.isPattern() && prefix.startsWith(start))) {
        marks = new LinkedHashSet<>(marks);
        marks.add(new KeyRange(prefix, false).clearMark(cacheName));
      }
    }
    return marks;
  }
}
