/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.internal.Sha256;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the values that a transaction or a {@link CacheRebuild} has put into adopted caches and
 * has not evicted since. When the transaction or rebuild delivers its own evictions, it skips those
 * values, because they are newer than the evictions. A relay's delivery or a custom writer's clear
 * still removes them. Loaded values are never skipped, because they may have been read before the
 * database changed.
 *
 * <p>The values are skipped instead of being put again, because a second put could overwrite a
 * later write. Paddock's own cache manager cannot compare stored bytes, so it does put them again.
 * Values are recognized by their digests, which are kept only in memory.
 */
final class PutTracker {
  private static final int MAX_PUTS_PER_CACHE = 100_000;

  /** The SHA-256 digest of each value that was put, by cache engine and key. */
  private final Map<Object, Map<KeyRange, byte[]>> valueDigestsByEngine = new HashMap<>();

  private final Set<Object> clearedEngines = new HashSet<>();

  static void add(AdoptedCache cache, byte[] key, byte[] value) {
    List<PutTracker> owners = CacheRebuild.putsOfThisThread();
    OutboxRows rows = OutboxRows.currentIfWritable();
    if (rows != null) {
      owners.add(rows.puts);
    }
    for (PutTracker puts : owners) {
      Map<KeyRange, byte[]> own = puts.digestsOf(cache);
      own.remove(KeyRange.key(key));
      if (own.size() < MAX_PUTS_PER_CACHE) {
        own.put(KeyRange.key(key), Sha256.digest(value));
      }
    }
  }

  /**
   * Forgets the puts that an eviction covers. For a {@code beforeInvocation} eviction, keeps the
   * transaction's puts: the eviction ran before them, although it is recorded at the commit.
   */
  static void forgetEvicted(AdoptedCache cache, KeyRange range) {
    OutboxRows current = OutboxRows.currentIfWritable();
    if (current != null && range.isPattern()) {
      current.puts.clearedEngines.add(cache.engine());
    }
    boolean earlier = current != null && current.recordingBeforeInvocationEviction;
    List<PutTracker> owners = earlier ? new ArrayList<>() : CacheRebuild.putsOfThisThread();
    OutboxRows.activeAndSuspended().stream()
        .filter(rows -> !rows.recordingBeforeInvocationEviction)
        .forEach(rows -> owners.add(rows.puts));
    for (PutTracker puts : owners) {
      if (range.isPattern()) {
        puts.digestsOf(cache).keySet().removeIf(range.matcher());
      } else {
        puts.digestsOf(cache).remove(range);
      }
    }
  }

  Map<KeyRange, byte[]> digestsOf(AdoptedCache cache) {
    return valueDigestsByEngine.computeIfAbsent(cache.engine(), engine -> new HashMap<>());
  }

  boolean hasPutsAfterClear() {
    return clearedEngines.stream()
        .anyMatch(engine -> !valueDigestsByEngine.getOrDefault(engine, Map.of()).isEmpty());
  }

  /** Rewrites a row's payload to keep the transaction's own puts. Null if no put is affected. */
  static byte @Nullable [] payloadKeepingPuts(
      AdoptedStore store, Invalidation invalidation, byte @Nullable [] payload) {
    OutboxRows rows = OutboxRows.currentIfDelivering();
    AdoptedCache cache = rows == null ? null : findByEngineName(store, invalidation.cache());
    Map<KeyRange, byte[]> own =
        rows == null || cache == null ? null : rows.puts.valueDigestsByEngine.get(cache.engine());
    if (cache == null || own == null) {
      return null;
    }
    AdoptedRow row =
        payload == null
            ? new AdoptedRow(cache.name(), KeyRange.key(invalidation.subject()), Map.of())
            : AdoptedRow.fromPayload(payload);
    KeyRange range = row.range();
    Map<KeyRange, byte[]> kept = new HashMap<>();
    if (range.isPattern()) {
      Predicate<KeyRange> covered = range.matcher();
      own.keySet().stream().filter(covered).forEach(key -> kept.put(key, own.get(key)));
    } else if (own.containsKey(range)) {
      kept.put(range, own.get(range));
    }
    return kept.isEmpty() ? null : new AdoptedRow(row.cacheName(), range, kept).payload();
  }

  /** Finds the cache of a row. A row has the engine's name, which may be escaped or shortened. */
  private static @Nullable AdoptedCache findByEngineName(AdoptedStore store, String name) {
    return store.isClosed()
        ? null
        : store.caches().filter(each -> each.engine().name().equals(name)).findAny().orElse(null);
  }
}
