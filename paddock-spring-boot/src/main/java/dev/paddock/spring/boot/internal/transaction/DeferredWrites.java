/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.transaction;

import dev.paddock.internal.miss.ActiveLoad;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * The keys that a transaction's annotated methods have evicted or updated in transaction-aware
 * caches. Spring passes these writes to the cache only after the commit, but the database rows have
 * changed already.
 */
public final class DeferredWrites {
  private record Write(String cacheName, @Nullable Object key) {
    static Write of(Cache cache, @Nullable Object key) {
      // Compare numbers and UUIDs as text, because 42 and "42" are the same key in Redis.
      boolean plain = key instanceof Number || key instanceof UUID;
      return new Write(cache.getName(), plain ? String.valueOf(key) : key);
    }
  }

  private final Set<Write> writes = new HashSet<>();

  /** Records a write, if Spring defers it until the commit. A null key means a clear. */
  public static void add(Cache cache, @Nullable Object key) {
    WriteTiming timing = WriteTiming.of(cache);
    if (timing.mayDeferWrite()) {
      // The Redis key is not known before the commit, so assume that any key is written.
      ActiveLoad.dropDeferrableNestedPuts();
    }
    if (timing == WriteTiming.AT_COMMIT && CacheTransaction.isReadWrite()) {
      CacheTransaction.getOrRegister().deferredWrites.writes.add(Write.of(cache, key));
    }
  }

  public static boolean contains(Cache cache, Object key) {
    CacheTransaction transaction = CacheTransaction.current();
    Set<Write> writes = transaction == null ? Set.of() : transaction.deferredWrites.writes;
    return !writes.isEmpty()
        && (writes.contains(Write.of(cache, key)) || writes.contains(Write.of(cache, null)));
  }
}
