/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The local data that an invalidation discards: the near cache, values loaded during an outage, and
 * recent failures. A load reads {@link #invalidationCount} before it starts, and its result is not
 * kept here if that count has changed.
 */
public final class LocalCaches<K, V> implements ChangeListener {
  private static final int STRIPES = 1024;
  private static final int MAX_FAILURES = 1_000;
  private static final int MAX_OUTAGE_VALUES = 10_000;

  /** Limits the encoded size of the values that one cache keeps during an outage. */
  private static final int MAX_OUTAGE_BYTES =
      (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 16);

  public record Failure(Throwable cause, long backoffEndNanos) {}

  private final EngineContext engine;
  private final CacheConfiguration<K, V> config;
  private final byte[] keyPrefix;
  private final @Nullable NearCache<K, V> near;
  private final @Nullable ChangeSubscription changeSubscription;
  private final ExpiringMap<LoadedValue<V>> outageValues;
  private final ExpiringMap<Failure> failures;

  /** Invalidation counters by key hash. Created lazily, so that an idle cache stays small. */
  private volatile @Nullable AtomicLongArray invalidationCounters;

  private final AtomicLong clearCount = new AtomicLong();

  /** Makes a check of {@link #invalidationCount} and the write that follows it atomic. */
  private final Object lock = new Object();

  private final AtomicBoolean subscribedForFullStore = new AtomicBoolean();
  private volatile long unsubscribeAtNanos;

  public LocalCaches(
      EngineContext engine,
      CacheConfiguration<K, V> config,
      CacheEvents events,
      byte[] keyPrefix,
      @Nullable BarrierCache barriers) {
    this.engine = engine;
    this.config = config;
    this.keyPrefix = keyPrefix;
    this.near =
        config.nearMaximum() == 0
            ? null
            : new NearCache<>(
                engine.env(),
                config.nearTimeToLive().toNanos(),
                config.nearMaximum(),
                config.nearWeigher());
    this.changeSubscription =
        near == null && barriers == null
            ? null
            : new ChangeSubscription(engine, events, keyPrefix, near, barriers);
    this.outageValues = new ExpiringMap<>(engine, MAX_OUTAGE_BYTES);
    this.failures = new ExpiringMap<>(engine, MAX_FAILURES);
  }

  public @Nullable NearCache<K, V> near() {
    return near;
  }

  public void subscribeToChanges() {
    if (changeSubscription != null) {
      changeSubscription.start();
    }
  }

  /**
   * Subscribes to invalidations while values are kept locally because Redis is out of memory. Other
   * processes can still invalidate keys in that state.
   */
  public void subscribeWhileStoreIsFull() {
    unsubscribeAtNanos =
        engine.env().nanoTime() + config.maxLoadTime().plus(config.outageTimeToLive()).toNanos();
    if (!config.outageTimeToLive().isZero() && subscribedForFullStore.compareAndSet(false, true)) {
      closeWhenUnused(engine.gateway().store().watch(keyPrefix, this));
    }
  }

  private void closeWhenUnused(HintSubscription subscription) {
    long left = unsubscribeAtNanos - engine.env().nanoTime();
    if (left > 0) {
      engine.schedule(() -> closeWhenUnused(subscription), left);
    } else {
      subscribedForFullStore.set(false);
      subscription.close();
    }
  }

  /** Returns a counter that grows whenever a key in this key's hash bucket is invalidated. */
  public long invalidationCount(StoreKey key) {
    AtomicLongArray changes = invalidationCounters;
    return clearCount.get() + (changes == null ? 0 : changes.get(stripe(key)));
  }

  private static int stripe(StoreKey key) {
    return key.hashCode() & (STRIPES - 1);
  }

  public @Nullable LoadedValue<V> outageValue(StoreKey key) {
    return outageValues.get(key);
  }

  /** Keeps a value that the store could not accept, unless its key was invalidated meanwhile. */
  public void keepForOutage(StoreKey key, long stamp, LoadedValue<V> loaded, long freshMillis) {
    long nanos = Math.min(config.outageTimeToLive().toNanos(), freshMillis * 1_000_000L);
    EntryCoder.Payload payload = loaded.payload();
    if (nanos > 0 && payload != null) {
      int weight =
          Math.max(
              payload.uncompressedSize + key.bytes().length,
              MAX_OUTAGE_BYTES / MAX_OUTAGE_VALUES + 1);
      LoadedValue<V> kept = config.copyValues() ? loaded : new LoadedValue<>(loaded.value(), null);
      runUnlessInvalidated(key, stamp, () -> outageValues.put(key, kept, weight, nanos));
    }
  }

  public @Nullable Failure failure(StoreKey key) {
    return failures.get(key);
  }

  public void keepFailure(StoreKey key, long stamp, Throwable cause, long nanos) {
    Failure failure = new Failure(cause, engine.env().nanoTime() + nanos);
    runUnlessInvalidated(key, stamp, () -> failures.put(key, failure, 1, nanos));
  }

  private void runUnlessInvalidated(StoreKey key, long stamp, Runnable write) {
    synchronized (lock) {
      if (stamp == invalidationCount(key)) {
        write.run();
      }
    }
  }

  public void dropLocalCopies(StoreKey key) {
    outageValues.remove(key);
    failures.remove(key);
    if (near != null) {
      near.invalidate(key);
    }
  }

  @Override
  public void changed(StoreKey key) {
    synchronized (lock) {
      AtomicLongArray changes =
          Objects.requireNonNullElseGet(invalidationCounters, () -> new AtomicLongArray(STRIPES));
      changes.incrementAndGet(stripe(key));
      invalidationCounters = changes;
    }
    dropLocalCopies(key);
  }

  @Override
  public void raised(String label, long barrierMillis) {
    missed();
    if (near != null) {
      near.invalidateTagOrAll(label);
    }
  }

  @Override
  public void missed() {
    synchronized (lock) {
      clearCount.incrementAndGet();
    }
    outageValues.clear();
    failures.clear();
  }

  @Override
  public void unconfirmed(String label) {
    missed();
  }
}
