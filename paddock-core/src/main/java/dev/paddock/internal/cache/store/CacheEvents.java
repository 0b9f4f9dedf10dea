/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem.Kind;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Reports what happens in one cache to listeners and to {@link ProblemTracker}. */
public final class CacheEvents {
  private final EngineContext engine;
  private final EventDispatcher<CacheEvent> events;
  private final ProblemTracker problems;
  private final String cacheName;

  public CacheEvents(EngineContext engine, String cacheName) {
    this.engine = engine;
    this.events = engine.events();
    this.problems = engine.problems();
    this.cacheName = cacheName;
  }

  public void onHit(StoreKey key, boolean negative) {
    problems.resolve(cacheName, Kind.VALUES_UNREADABLE, key);
    problems.resolve(cacheName, Kind.OVERLOADED, key);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Hit(cacheName, key.toString(), negative));
    }
  }

  public void onNearHit(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.NearHit(cacheName, key.toString()));
    }
  }

  public void onMiss(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Miss(cacheName, key.toString()));
    }
  }

  public void onLoadAvoided(StoreKey key, boolean waited) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadAvoided(cacheName, key.toString(), waited));
    }
  }

  public void onRefreshed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Refreshed(cacheName, key.toString()));
    }
  }

  public void onValueOutdated(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Outdated(cacheName, key.toString()));
    }
  }

  public void onOutageValueServed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.OutageServed(cacheName, key.toString()));
    }
  }

  public void onStaleServed(StoreKey key, Duration age, boolean afterMiss) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.StaleServed(cacheName, key.toString(), age, afterMiss));
    }
  }

  public void onValueUnreadable(StoreKey key, String reason) {
    problems.report(
        cacheName, Kind.VALUES_UNREADABLE, key, "a stored value is unreadable: " + reason, null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Unreadable(cacheName, key.toString(), reason));
    }
  }

  public void onDegraded(StoreKey key, CacheEvent.Degraded.How how) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Degraded(cacheName, key.toString(), how));
    }
  }

  public void onNotStored(StoreKey key, String reason) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.NotStored(cacheName, key.toString(), reason));
    }
  }

  public void onLeaseGranted(StoreKey key, long epoch, long seq, boolean degraded) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LeaseGranted(cacheName, key.toString(), epoch, seq, degraded));
    }
  }

  public void onLeaseContended(StoreKey key, Duration timeLeft) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LeaseContended(cacheName, key.toString(), timeLeft));
    }
  }

  public void onLoadLimitDegraded(String limit, String cause) {
    problems.report(
        cacheName, Kind.LOAD_LIMIT_DEGRADED, limit, "load limit " + limit + " " + cause, null);
  }

  public void onLoadLimitRestored(String limit) {
    problems.resolve(cacheName, Kind.LOAD_LIMIT_DEGRADED, limit);
  }

  public void onLoadRefused(StoreKey key) {
    problems.report(
        cacheName,
        Kind.OVERLOADED,
        key,
        "a load was rejected because too many are running and queued",
        null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadRefused(cacheName, key.toString()));
    }
  }

  public void onLoadStarted(StoreKey key, boolean leased) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadStarted(cacheName, key.toString(), leased));
    }
  }

  public void onConfirmingLoadStarted(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(
          new CacheEvent.ExtraLoad(
              cacheName, key.toString(), CacheEvent.ExtraLoad.Cause.CONFIRMING));
    }
  }

  public void onLoadEnded(StoreKey key, Duration duration, CacheEvent.LoadEnd end) {
    if (end == CacheEvent.LoadEnd.LOADED || end == CacheEvent.LoadEnd.ABSENT) {
      problems.resolve(cacheName, Kind.REFRESH_FAILING, key);
      problems.resolve(cacheName, Kind.OVERLOADED, key);
    }
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadEnded(cacheName, key.toString(), duration, end));
    }
  }

  public void onFillEnded(StoreKey key, @Nullable FillOutcome outcome) {
    if (outcome == FillOutcome.STORED) {
      problems.resolve(cacheName, Kind.VALUES_NOT_STORED, key);
    }
    if (events.hasListeners()) {
      events.emit(new CacheEvent.FillEnded(cacheName, key.toString(), outcome));
    }
  }

  public void onInvalidated(StoreKey key, boolean hard) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Invalidated(cacheName, key.toString(), hard));
    }
  }

  public void onTagInvalidated(StoreKey key, @Nullable String tag) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.TagInvalidated(cacheName, key.toString(), tag));
    }
  }

  public void onMarkerLost(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.MarkerLost(cacheName, key.toString()));
    }
  }

  public void onInvalidationQueued(StoreKey key) {
    onInvalidationQueued(key, "failed invalidations are queued for replay");
  }

  public void onInvalidationQueued(StoreKey key, String cause) {
    problems.report(cacheName, Kind.INVALIDATIONS_QUEUED, this, cause, null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationQueued(cacheName, key.toString()));
    }
  }

  public void onInvalidationReplayed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationReplayed(cacheName, key.toString()));
    }
  }

  public void onInvalidationOverflow(StoreKey key, boolean cleared) {
    problems.report(
        cacheName,
        Kind.INVALIDATIONS_OVERFLOWED,
        this,
        "the replay queue overflowed, so "
            + (cleared
                ? "the whole cache will be cleared"
                : "invalidations were dropped. This process reloads their keys, but others may serve the"
                    + " old values until then or until they expire"),
        null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationOverflow(cacheName, key.toString(), cleared));
    }
  }

  public void onOverflowResolved() {
    problems.resolve(cacheName, Kind.INVALIDATIONS_OVERFLOWED, this);
  }

  public void onReplayQueueEmpty() {
    problems.resolve(cacheName, Kind.INVALIDATIONS_QUEUED, this);
  }

  public void reportUnstorableValue(StoreKey key, String cause) {
    problems.report(cacheName, Kind.VALUES_NOT_STORED, key, cause, null);
  }

  /** Reports a refresh that failed or, if the error is null, exceeded {@code maxLoadTime}. */
  public void onRefreshFailed(StoreKey key, String cause, @Nullable Throwable error) {
    problems.report(cacheName, Kind.REFRESH_FAILING, key, cause, error);
  }

  public void onSubscribeCompleted(boolean active) {
    if (active) {
      problems.resolve(cacheName, Kind.NOTIFICATIONS_UNAVAILABLE, this);
    } else if (!engine.isClosed()) {
      problems.report(cacheName, Kind.NOTIFICATIONS_UNAVAILABLE, this, "subscribing failed", null);
    }
  }
}
