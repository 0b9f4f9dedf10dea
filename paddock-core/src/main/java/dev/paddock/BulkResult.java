/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The outcome of each key of {@link Cache#tryGetAll}. Every key is in exactly one of {@code
 * values}, {@code absent} and {@code failures}. The collections are unmodifiable and keep the order
 * of the requested keys.
 *
 * @param values the values, including stale ones
 * @param absent the keys that have no value in the source
 * @param failures for each failed key, the exception that {@code get} would have thrown
 * @param stale the keys in {@code values} whose value is past its TTL
 */
public record BulkResult<K, V>(
    Map<K, V> values, Set<K> absent, Map<K, Throwable> failures, Set<K> stale) {

  public BulkResult {
    values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    absent = Collections.unmodifiableSet(new LinkedHashSet<>(absent));
    failures = Collections.unmodifiableMap(new LinkedHashMap<>(failures));
    stale = Collections.unmodifiableSet(new LinkedHashSet<>(stale));
  }

  /** Returns true if no key failed. */
  public boolean isComplete() {
    return failures.isEmpty();
  }
}
