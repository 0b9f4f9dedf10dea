/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptySet;
import static java.util.Collections.singleton;

import dev.paddock.internal.cache.adopt.KeyIndex;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;

/**
 * Recognizes a cache's keys by its name, or by the beginnings of the keys that it has missed.
 * Mistaking another key for one of them costs a command, and at worst a second load. Thread-safe.
 */
final class KeyPrefixes {
  private static final int MAX_PREFIXES = 64;

  private final String cacheName;
  private final String name;
  private final String usualPrefix;
  private final Set<String> prefixes = new CopyOnWriteArraySet<>();
  private volatile Consumer<String> indexPrefix = _ -> {};

  KeyPrefixes(String cacheName) {
    this.cacheName = cacheName;
    this.name = KeyRange.key((cacheName + ":").getBytes(UTF_8)).text();
    this.usualPrefix = name + ":";
    prefixes.add(usualPrefix);
  }

  /** Must be called before the first miss. A prefix with the name needs no listing of its own. */
  <T> void listIn(KeyIndex<T> index, T cache) {
    index.addName(name, cache);
    indexPrefix = prefix -> index.addPrefix(prefix, cache);
  }

  void learn(KeyRange engineKey) {
    String key = engineKey.withSignalPrefixLike(KeyRange.ALL).text();
    int at = key.indexOf(name);
    int end = at < 0 ? endOfConstantPart(key) : at + name.length();
    String prefix = key.substring(0, key.startsWith(":", end) ? end + 1 : end);
    if (at < 0 && prefixes.stream().noneMatch(prefix::startsWith)) {
      String widened = prefixes.size() < MAX_PREFIXES ? widenToSiblings(prefix) : "";
      // The index comes first, because another thread that finds the prefix known starts its load.
      indexPrefix.accept(widened);
      prefixes.add(widened);
    } else if (at >= 0 && prefixes.size() < MAX_PREFIXES) {
      prefixes.add(prefix);
    }
  }

  /** Returns the leading parts that a prefix shares with a known one. The rest is an ID. */
  private String widenToSiblings(String prefix) {
    for (int end = prefix.lastIndexOf(':'); end >= 0; end = prefix.lastIndexOf(':', end - 1)) {
      String shared = prefix.substring(0, end + 1);
      if (prefixes.stream().anyMatch(known -> known.startsWith(shared))) {
        return shared;
      }
    }
    return prefix;
  }

  /**
   * Guesses where a key's ID begins: at a number that follows a separator, or else at its last
   * part.
   */
  private static int endOfConstantPart(String key) {
    for (int i = 0; i < key.length(); i++) {
      if (Character.isDigit(key.charAt(i))
          && (i == 0 || !Character.isLetterOrDigit(key.charAt(i - 1)))) {
        return i;
      }
    }
    return key.lastIndexOf(':') + 1;
  }

  /** Returns the clear marks of the keys that a range may name; none if it is another cache's. */
  Set<KeyRange> clearMarksOf(KeyRange range) {
    String start = range.isPattern() ? range.literalStart() : range.text();
    if (start.contains(usualPrefix)) {
      return singleton(new KeyRange(start, false).clearMark(cacheName));
    }
    Set<KeyRange> marks = emptySet();
    for (String prefix : prefixes) {
      if (start.startsWith(prefix) || (range.isPattern() && prefix.startsWith(start))) {
        marks = new LinkedHashSet<>(marks);
        marks.add(new KeyRange(prefix, false).clearMark(cacheName));
      }
    }
    return marks.isEmpty() && start.contains(name)
        ? singleton(new KeyRange(start, false).clearMark(cacheName))
        : marks;
  }
}
