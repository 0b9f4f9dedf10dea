/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.entry;

import dev.paddock.internal.store.CacheEvents;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.spi.ChangeListener;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Listens to the changes of one cache, from the first time that it is of use on. What is missed
 * meanwhile only costs time: near values end by themselves, and barriers are read again.
 */
final class SpaceWatch implements ChangeListener {
  private static final long RETRY_NANOS = 5_000_000_000L;

  private final EngineContext engine;
  private final CacheEvents events;
  private final byte[] space;
  private final @Nullable NearCache<?, ?> near;
  private final @Nullable Barriers barriers;
  private final AtomicBoolean started = new AtomicBoolean();

  SpaceWatch(
      EngineContext engine,
      CacheEvents events,
      byte[] space,
      @Nullable NearCache<?, ?> near,
      @Nullable Barriers barriers) {
    this.engine = engine;
    this.events = events;
    this.space = space;
    this.near = near;
    this.barriers = barriers;
  }

  /** Begins, the first time; never blocks. */
  void start() {
    if (!started.get() && started.compareAndSet(false, true)) {
      subscribe();
    }
  }

  private void subscribe() {
    if (engine.isClosed()) {
      return;
    }
    HintSubscription subscription = engine.gateway().store().watch(space, this);
    subscription
        .ready()
        .whenComplete(
            (yes, never) -> {
              events.subscribed(Boolean.TRUE.equals(yes));
              if (Boolean.TRUE.equals(yes)) {
                // What happened before was not told.
                missed();
              } else {
                subscription.close();
                again();
              }
            });
  }

  private void again() {
    if (engine.isClosed()) {
      return;
    }
    try {
      engine.env().schedule(this::subscribe, RETRY_NANOS);
    } catch (RejectedExecutionException e) {
      // The environment is closing, and so is the store.
      return;
    }
  }

  @Override
  public void changed(StoreKey key) {
    if (near != null) {
      near.changed(key);
    }
  }

  @Override
  public void raised(String label, long barrierMillis) {
    if (barriers != null) {
      barriers.raised(label, barrierMillis);
    }
    // After the barrier is known, so that what is kept from here on was judged by it.
    if (near != null) {
      near.raised(label);
    }
  }

  @Override
  public void missed() {
    if (barriers != null) {
      barriers.missed();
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
      near.raised(label);
    }
  }
}
