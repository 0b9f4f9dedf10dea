/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.paddock.Lookup;
import dev.paddock.NearWeigher;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;

/** The near (L1) cache, which keeps values in this process so that most hits skip Redis. */
public final class NearCache<K, V> {
  /*
   * Keys and tags are hashed into stripes, each with a counter that every change increments. An
   * entry records its key's counter from before it was read, and its tags' counters from before
   * they were checked. It is valid only while they are unchanged.
   *
   * A change that arrives between reading a value and caching it is therefore never lost: the entry
   * is invalid from the start. Other keys in the same stripe are invalidated too, which costs each
   * a read.
   *
   * clearCount applies to all entries. It is incremented when the cache is cleared, or when
   * notifications may have been missed.
   */
  private static final int STRIPES = 1 << 14;

  private final Environment env;
  private final long ttlNanos;
  private final Cache<K, Entry<V>> values;
  private final @Nullable NearWeigher<? super K, ? super V> weigher;
  private final AtomicIntegerArray keyInvalidationCounters = new AtomicIntegerArray(STRIPES);
  private final AtomicIntegerArray tagInvalidationCounters = new AtomicIntegerArray(STRIPES);
  private final AtomicInteger clearCount = new AtomicInteger();

  private static final class Entry<V> {
    final Lookup<V> answer;
    final StoreKey key;
    final int stripe;
    final long expiresAtNanos;
    final long invalidationCount;
    final int @Nullable [] tagInvalidationCounts;

    Entry(
        Lookup<V> answer,
        StoreKey key,
        long expiresAtNanos,
        long invalidationCount,
        int @Nullable [] tagInvalidationCounts) {
      this.answer = answer;
      this.key = key;
      this.stripe = stripe(key.hashCode());
      this.expiresAtNanos = expiresAtNanos;
      this.invalidationCount = invalidationCount;
      this.tagInvalidationCounts = tagInvalidationCounts;
    }
  }

  public NearCache(
      Environment env,
      long ttlNanos,
      long maximum,
      @Nullable NearWeigher<? super K, ? super V> weigher) {
    this.env = env;
    this.ttlNanos = ttlNanos;
    this.weigher = weigher;
    // Run maintenance on the calling thread, which needs no pool and keeps the order deterministic.
    Caffeine<Object, Object> builder = Caffeine.newBuilder().executor(Runnable::run);
    this.values =
        weigher == null
            ? builder.maximumSize(maximum).build()
            : builder
                .maximumWeight(maximum)
                .weigher((K key, Entry<V> entry) -> Math.max(0, weigh(key, entry)))
                .build();
  }

  private int weigh(K key, Entry<V> entry) {
    NearWeigher<? super K, ? super V> by = weigher;
    return by == null ? 1 : by.weigh(key, entry.answer.value());
  }

  public @Nullable Lookup<V> get(K key) {
    // Read the clock first. That call is most of a hit's cost, and is slower after the map lookup.
    long now = env.nanoTime();
    Entry<V> entry = values.getIfPresent(key);
    if (entry == null) {
      return null;
    }
    if (isValid(entry, now)) {
      return entry.answer;
    }
    values.asMap().remove(key, entry);
    return null;
  }

  public @Nullable StoreKey storeKey(K key) {
    Entry<V> entry = values.getIfPresent(key);
    return entry == null ? null : entry.key;
  }

  private boolean isValid(Entry<V> near, long now) {
    if (near.invalidationCount != invalidationCount(near.stripe)) {
      return false;
    }
    int[] tags = near.tagInvalidationCounts;
    if (tags != null) {
      for (int i = 0; i < tags.length; i += 2) {
        if (tagInvalidationCounters.get(tags[i]) != tags[i + 1]) {
          return false;
        }
      }
    }
    return near.expiresAtNanos - now > 0;
  }

  /** Returns the key's invalidation counter for {@link #put}. Call it before reading the value. */
  public long invalidationCount(StoreKey key) {
    return invalidationCount(stripe(key.hashCode()));
  }

  private long invalidationCount(int stripe) {
    return ((long) clearCount.get() << 32) | (keyInvalidationCounters.get(stripe) & 0xffffffffL);
  }

  /** Returns the tags' counters for {@link #put}. Call it before validating the entry's tags. */
  public int @Nullable [] tagInvalidationCounts(List<String> tags) {
    if (tags.isEmpty()) {
      return null;
    }
    int[] stamps = new int[2 * tags.size()];
    int i = 0;
    for (String tag : tags) {
      int stripe = stripe(BarrierCache.labelOf(tag).hashCode());
      stamps[i++] = stripe;
      stamps[i++] = tagInvalidationCounters.get(stripe);
    }
    return stamps;
  }

  /**
   * Caches a result, for no longer than it is fresh.
   *
   * @param readStartNanos when the read began; the near TTL counts from then, because the result
   *     may be that old
   */
  public void put(
      K key,
      StoreKey storeKey,
      Lookup<V> answer,
      long freshMillis,
      long readStartNanos,
      long stamp,
      int @Nullable [] tagStamps) {
    // Skip array keys, which are compared by identity and would never be found again.
    if (freshMillis <= 0 || stamp != invalidationCount(storeKey) || key.getClass().isArray()) {
      return;
    }
    long left = ttlNanos - (env.nanoTime() - readStartNanos);
    long nanos = freshMillis > left / 1_000_000L ? left : freshMillis * 1_000_000L;
    if (nanos > 0) {
      try {
        values.put(key, new Entry<>(answer, storeKey, env.nanoTime() + nanos, stamp, tagStamps));
      } catch (RuntimeException e) {
        // Skip caching, because an exception from the user's weigher or key must not fail the read.
        return;
      }
    }
  }

  public void invalidate(StoreKey key) {
    keyInvalidationCounters.incrementAndGet(stripe(key.hashCode()));
  }

  /** Invalidates a tag's entries, or all entries. Call it after updating {@link BarrierCache}. */
  public void invalidateTagOrAll(String label) {
    if (label.equals(BarrierCache.CACHE_LABEL)) {
      clear();
    } else {
      tagInvalidationCounters.incrementAndGet(stripe(label.hashCode()));
    }
  }

  /** Invalidates all entries, including the results of reads in progress. */
  public void clear() {
    clearCount.incrementAndGet();
    values.invalidateAll();
  }

  private static int stripe(int hash) {
    return (hash ^ (hash >>> 16)) & (STRIPES - 1);
  }
}
