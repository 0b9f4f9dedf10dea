/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spi.Invalidation;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The values that a transaction has put into adopted caches and has not evicted since. Its own
 * delivery spares them, because they are newer than its evictions.
 */
final class OwnPuts {
  private static final int MAX_PER_CACHE = 100_000;

  /** The digests of the values, by the engine of their cache. */
  private final Map<Object, Map<KeyRange, byte[]>> digests = new HashMap<>();

  static void add(AdoptedCache cache, byte[] key, byte[] value) {
    OutboxRows rows = OutboxRows.current();
    if (rows != null) {
      Map<KeyRange, byte[]> own =
          rows.puts.digests.computeIfAbsent(cache.engine(), engine -> new HashMap<>());
      own.remove(KeyRange.key(key));
      if (own.size() < MAX_PER_CACHE) {
        own.put(KeyRange.key(key), AdoptedRow.digest(value));
      }
    }
  }

  static void drop(AdoptedCache cache, KeyRange range) {
    for (OutboxRows rows : OutboxRows.open()) {
      Map<KeyRange, byte[]> own = rows.puts.digests.get(cache.engine());
      if (own == null || rows.recordsEarlierEviction) {
        continue;
      }
      if (range.isPattern()) {
        own.keySet().removeIf(range.matcher());
      } else {
        own.remove(range);
      }
    }
  }

  /** Returns the payload of a row that spares the committing transaction's puts, if it has any. */
  static byte @Nullable [] sparedBy(
      AdoptedStore store, Invalidation invalidation, byte @Nullable [] custom) {
    OutboxRows rows = OutboxRows.delivering();
    AdoptedCache cache = rows == null ? null : store.cache(invalidation.cache());
    Map<KeyRange, byte[]> own =
        rows == null || cache == null ? null : rows.puts.digests.get(cache.engine());
    if (own == null) {
      return null;
    }
    KeyRange range =
        custom == null ? KeyRange.key(invalidation.subject()) : AdoptedRow.of(custom).range();
    Map<KeyRange, byte[]> kept = new HashMap<>();
    if (range.isPattern()) {
      Predicate<KeyRange> covered = range.matcher();
      own.keySet().stream().filter(covered).forEach(key -> kept.put(key, own.get(key)));
    } else if (own.containsKey(range)) {
      kept.put(range, own.get(range));
    }
    return kept.isEmpty() ? null : new AdoptedRow(invalidation.cache(), range, kept).payload();
  }
}
