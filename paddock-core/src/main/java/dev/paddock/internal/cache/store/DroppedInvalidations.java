/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.Checks;
import dev.paddock.internal.LruMap;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, in constant space, the invalidations that were dropped from a full replay queue. Keys
 * are hashed into stripes, and an entry loaded before the last drop in its stripe counts as a miss.
 * A collision costs one reload; all other keys remain hits.
 */
public final class DroppedInvalidations {
  private static final int STRIPE_BITS = 16;
  private static final int MAX_REQUEUED_KEYS = 100_000;

  /** Allows for a store clock that runs up to 1% slower than this process's clock. */
  private static final int CLOCK_DRIFT_DIVISOR = 100;

  /**
   * The time of each stripe's last dropped invalidation, and the time at which each key's
   * invalidation was requeued. Times are nanoseconds since {@code originNanos}; 0 means never.
   */
  private record DropHistory(
      AtomicLongArray droppedAtNanos,
      LruMap<StoreKey, Long> requeuedAtNanos,
      Predicate<StoreKey> requeue) {}

  private final StoreGateway gateway;
  private final long originNanos;
  private final long marginMillis;

  /** Null until an invalidation is dropped. Never freed, as outdated values may have any TTL. */
  private final AtomicReference<@Nullable DropHistory> history = new AtomicReference<>();

  DroppedInvalidations(StoreGateway gateway, CacheConfiguration<?, ?> config) {
    this.gateway = gateway;
    this.originNanos = gateway.nanoTime() - 1;
    this.marginMillis = Checks.millisRoundedUp(config.tagSkew().plus(config.holdOff()));
  }

  /**
   * Records that a key's invalidation was dropped.
   *
   * @param requeue queues an invalidation for a given key; returns false if the queue is full
   */
  public void add(StoreKey key, Predicate<StoreKey> requeue) {
    DropHistory current;
    while ((current = history.get()) == null) {
      history.compareAndSet(
          null,
          new DropHistory(
              new AtomicLongArray(1 << STRIPE_BITS), new LruMap<>(MAX_REQUEUED_KEYS), requeue));
    }
    current.droppedAtNanos.accumulateAndGet(stripeOf(key), elapsedNanos(), Math::max);
  }

  /**
   * Returns whether an entry may be older than a dropped invalidation of its key. The call that
   * read the entry began at {@code sinceNanos}.
   */
  public boolean mayBeOutdated(StoreKey key, StoredEntry entry, long sinceNanos) {
    DropHistory current = history.get();
    long droppedAt = current == null ? 0 : current.droppedAtNanos.get(stripeOf(key));
    if (current == null || droppedAt == 0) {
      return false;
    }
    if (entry.loadStartMillis() == 0) {
      // Values in adopted caches have no load timestamp, so treat this value as outdated. Queue one
      // new invalidation of the key. Calls that begin after it is queued can trust the key again.
      Long requeuedAt = current.requeuedAtNanos.get(key);
      if (requeuedAt != null && requeuedAt > droppedAt) {
        return sinceNanos - originNanos <= requeuedAt;
      }
      if (current.requeue.test(key)) {
        current.requeuedAtNanos.put(key, elapsedNanos());
      }
      return true;
    }
    // Compare ages instead of timestamps, because the store's clock may have been unknown when the
    // invalidation was dropped.
    long dropAge = (elapsedNanos() - droppedAt) / 1_000_000L;
    long entryAge = gateway.store().nowMillis(key) - entry.loadStartMillis();
    return entryAge >= dropAge - dropAge / CLOCK_DRIFT_DIVISOR - marginMillis;
  }

  private long elapsedNanos() {
    return gateway.nanoTime() - originNanos;
  }

  private static int stripeOf(StoreKey key) {
    return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - STRIPE_BITS);
  }
}
