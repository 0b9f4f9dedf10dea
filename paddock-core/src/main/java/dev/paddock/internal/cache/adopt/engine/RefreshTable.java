/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A fixed-size table with the refresh state of this process's most frequently read keys. It holds
 * hashes, never keys. At worst, a race or hash collision causes an extra or late refresh request.
 */
final class RefreshTable {
  static final int HOT_KEY_MIN_HITS = 8;

  private static final int SLOT_COUNT = 16_384;
  private static final int SLOTS_PER_BUCKET = 4;

  record KnownExpiry(long observedAtNanos, long remainingTtlNanos) {
    boolean hasExpired(long nowNanos) {
      return nowNanos - observedAtNanos >= remainingTtlNanos;
    }
  }

  static final class KeyState {
    private final long hash;

    final AtomicLong nextRefreshCheckNanos;

    /** False for a new or reset key, whose refresh check is due as soon as the key is hot. */
    volatile boolean refreshCheckScheduled;

    /** The hits since {@link #hitCountStartNanos}, up to {@link #HOT_KEY_MIN_HITS}. */
    volatile int hits;

    volatile long hitCountStartNanos;
    volatile @Nullable KnownExpiry expiry;
    volatile long lastLoadNanos;
    volatile int consecutiveFailedRefreshes;

    volatile boolean refreshing;

    /** The duration of this process's last load of the key after a miss; 0 if none. */
    volatile long lastMissLoadNanos;

    /** The expiry of the value whose refresh {@link SelfReadDetector} rejected, or null. */
    volatile @Nullable KnownExpiry selfReadSuspectedUntil;

    private KeyState(long hash, long nowNanos, long nextCheckNanos) {
      this.hash = hash;
      this.hitCountStartNanos = nowNanos;
      this.nextRefreshCheckNanos = new AtomicLong(nextCheckNanos);
    }
  }

  private final AtomicReferenceArray<@Nullable KeyState> slots =
      new AtomicReferenceArray<>(SLOT_COUNT);

  /** FNV-1a, followed by a mixing step so that every bit depends on the last byte. */
  static long hash(byte[] key) {
    long hash = 0xcbf29ce484222325L;
    for (byte each : key) {
      hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
    }
    hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    return hash ^ (hash >>> 29);
  }

  /**
   * Returns a key's state, creating it if needed. Each key hashes to a bucket of four slots. If
   * they are all taken, a new key replaces the key with the lowest {@link #hotness}.
   *
   * @param firstCheckNanos the delay before a new key's first refresh check
   */
  KeyState getOrCreate(byte[] key, long nowNanos, long firstCheckNanos) {
    long hash = hash(key);
    int first = (int) hash & (SLOT_COUNT - SLOTS_PER_BUCKET);
    int coldest = first;
    int lowest = Integer.MAX_VALUE;
    for (int slot = first; slot < first + SLOTS_PER_BUCKET; slot++) {
      KeyState found = slots.get(slot);
      if (found != null && found.hash == hash) {
        return found;
      }
      int retentionRank = found == null ? -1 : hotness(found, nowNanos);
      if (retentionRank < lowest) {
        lowest = retentionRank;
        coldest = slot;
      }
    }
    KeyState added = new KeyState(hash, nowNanos, nowNanos + firstCheckNanos);
    slots.set(coldest, added);
    return added;
  }

  /** Ranks a key by its hits. If its refresh check is long overdue, the key is idle and gets 0. */
  private static int hotness(KeyState state, long nowNanos) {
    if (state.refreshing) {
      return HOT_KEY_MIN_HITS + 1;
    }
    long overdue = nowNanos - state.nextRefreshCheckNanos.get();
    return overdue > state.nextRefreshCheckNanos.get() - state.hitCountStartNanos ? 0 : state.hits;
  }
}
