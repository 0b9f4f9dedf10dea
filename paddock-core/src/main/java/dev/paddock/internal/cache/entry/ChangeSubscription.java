/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to a cache's change notifications on first use. A missed notification only delays an
 * invalidation, because near cache entries expire and invalidation timestamps are reread.
 */
final class ChangeSubscription implements ChangeListener {
  private static final long RETRY_DELAY_NANOS = 5_000_000_000L;

  private final EngineContext engine;
  private final CacheEvents events;
  private final byte[] keyPrefix;
  private final @Nullable NearCache<?, ?> near;
  private final @Nullable BarrierCache barriers;
  private final AtomicBoolean started = new AtomicBoolean();

  ChangeSubscription(
      EngineContext engine,
      CacheEvents events,
      byte[] keyPrefix,
      @Nullable NearCache<?, ?> near,
      @Nullable BarrierCache barriers) {
    this.engine = engine;
    this.events = events;
    this.keyPrefix = keyPrefix;
    this.near = near;
    this.barriers = barriers;
  }

  void start() {
    if (!started.get() && started.compareAndSet(false, true)) {
      subscribe();
    }
  }

  private void subscribe() {
    if (engine.isClosed()) {
      return;
    }
    HintSubscription subscription = engine.gateway().store().watch(keyPrefix, this);
    subscription
        .ready()
        .whenComplete((yes, never) -> {
          events.onSubscribeCompleted(Boolean.TRUE.equals(yes));
          if (Boolean.TRUE.equals(yes)) {
            // Drop cached state, as changes made before subscribing were not announced.
            missed();
          } else {
            subscription.close();
            scheduleRetry();
          }
        });
  }

  private void scheduleRetry() {
    if (engine.isClosed()) {
      return;
    }
    try {
      engine.env().schedule(this::subscribe, RETRY_DELAY_NANOS);
    } catch (RejectedExecutionException e) {
      // Give up, because the environment and the store are closing.
      return;
    }
  }

  @Override
  public void changed(StoreKey key) {
    if (near != null) {
      near.invalidate(key);
    }
  }

  @Override
  public void raised(String label, long barrierMillis) {
    if (barriers != null) {
      barriers.onInvalidationNotified(label, barrierMillis);
    }
    // Invalidate the near cache last. A value that enters it afterwards is then checked against the
    // new timestamp.
    if (near != null) {
      near.invalidateTagOrAll(label);
    }
  }

  @Override
  public void missed() {
    if (barriers != null) {
      barriers.onNotificationsMissed();
    }
    if (near != null) {
      near.clear();
    }
  }

  @Override
  public void unconfirmed(String label) {
    if (barriers != null) {
      barriers.versions.forget(label);
    }
    if (near != null) {
      near.invalidateTagOrAll(label);
    }
  }
}
