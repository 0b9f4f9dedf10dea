/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Finds the caches that a key may belong to, in a time that does not depend on how many there are.
 * It may find too many, so {@link Protector#clearMarksOf} has the last word. Thread-safe.
 */
public final class KeyIndex<T> {
  /** Bounds the size of the tries. Longer texts are told apart only by this many characters. */
  private static final int MAX_DEPTH = 64;

  private static final int FORWARD = 1;
  private static final int BACKWARD = -1;

  private final Node<T> prefixes = new Node<>();

  /** Spelled backward, because a name may begin anywhere in a key, but always ends with a colon. */
  private final Node<T> names = new Node<>();

  /** Lists a cache for each key that contains its name, which must end with a colon. */
  public void addName(String name, T cache) {
    names.add(name, name.length() - 1, BACKWARD, cache);
  }

  /** Lists a cache for each key that starts with the prefix. */
  public void addPrefix(String prefix, T cache) {
    prefixes.add(prefix, 0, FORWARD, cache);
  }

  /** Adds the caches that are listed for a key to {@code found}. */
  public void find(String key, Collection<T> found) {
    prefixes.find(key, 0, FORWARD, found);
    for (int end = key.indexOf(':'); end >= 0; end = key.indexOf(':', end + 1)) {
      names.find(key, end, BACKWARD, found);
    }
  }

  private static final class Node<T> {
    private final Map<Character, Node<T>> children = new ConcurrentHashMap<>(2);
    private final Set<T> caches = new CopyOnWriteArraySet<>();

    void add(String text, int start, int step, T cache) {
      Node<T> node = this;
      for (int depth = 0; depth < Math.min(text.length(), MAX_DEPTH); depth++) {
        node = node.children.computeIfAbsent(text.charAt(start + depth * step), _ -> new Node<>());
      }
      node.caches.add(cache);
    }

    void find(String key, int start, int step, Collection<T> found) {
      Node<T> node = this;
      for (int at = start; node != null; at += step) {
        if (!node.caches.isEmpty()) {
          found.addAll(node.caches);
        }
        node = at >= 0 && at < key.length() ? node.children.get(key.charAt(at)) : null;
      }
    }
  }
}
