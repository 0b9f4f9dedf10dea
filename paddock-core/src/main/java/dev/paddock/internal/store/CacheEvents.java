/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.store;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem.Kind;
import dev.paddock.internal.Events;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Reports what happens in one cache to listeners and to {@link Problems}. */
public final class CacheEvents {
  private final EngineContext engine;
  private final Events<CacheEvent> events;
  private final Problems problems;
  private final String cache;

  public CacheEvents(EngineContext engine, String cache) {
    this.engine = engine;
    this.events = engine.events();
    this.problems = engine.problems();
    this.cache = cache;
  }

  public void hit(StoreKey key, boolean negative) {
    problems.resolve(cache, Kind.VALUES_UNREADABLE, key);
    problems.resolve(cache, Kind.OVERLOADED, key);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Hit(cache, key.toString(), negative));
    }
  }

  public void nearHit(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.NearHit(cache, key.toString()));
    }
  }

  public void miss(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Miss(cache, key.toString()));
    }
  }

  public void loadAvoided(StoreKey key, boolean waited) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadAvoided(cache, key.toString(), waited));
    }
  }

  public void refreshed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Refreshed(cache, key.toString()));
    }
  }

  public void outdated(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Outdated(cache, key.toString()));
    }
  }

  public void outageServed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.OutageServed(cache, key.toString()));
    }
  }

  public void staleServed(StoreKey key, Duration age, boolean afterMiss) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.StaleServed(cache, key.toString(), age, afterMiss));
    }
  }

  public void unreadable(StoreKey key, String reason) {
    problems.report(
        cache, Kind.VALUES_UNREADABLE, key, "a stored value is unreadable: " + reason, null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Unreadable(cache, key.toString(), reason));
    }
  }

  public void degraded(StoreKey key, CacheEvent.Degraded.How how) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Degraded(cache, key.toString(), how));
    }
  }

  public void notStored(StoreKey key, String reason) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.NotStored(cache, key.toString(), reason));
    }
  }

  public void leaseGranted(StoreKey key, long epoch, long seq, boolean degraded) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LeaseGranted(cache, key.toString(), epoch, seq, degraded));
    }
  }

  public void leaseContended(StoreKey key, Duration left) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LeaseContended(cache, key.toString(), left));
    }
  }

  public void loadLimitDegraded(String limit, String cause) {
    problems.report(
        cache, Kind.LOAD_LIMIT_DEGRADED, limit, "load limit " + limit + " " + cause, null);
  }

  public void loadLimitRestored(String limit) {
    problems.resolve(cache, Kind.LOAD_LIMIT_DEGRADED, limit);
  }

  public void loadRefused(StoreKey key) {
    problems.report(
        cache,
        Kind.OVERLOADED,
        key,
        "a load was rejected because too many are running and queued",
        null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadRefused(cache, key.toString()));
    }
  }

  public void loadStarted(StoreKey key, boolean leased) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadStarted(cache, key.toString(), leased));
    }
  }

  public void confirmingLoadStarted(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(
          new CacheEvent.ExtraLoad(cache, key.toString(), CacheEvent.ExtraLoad.Cause.CONFIRMING));
    }
  }

  public void loadEnded(StoreKey key, Duration duration, CacheEvent.LoadEnd end) {
    if (end == CacheEvent.LoadEnd.LOADED || end == CacheEvent.LoadEnd.ABSENT) {
      problems.resolve(cache, Kind.REFRESH_FAILING, key);
      problems.resolve(cache, Kind.OVERLOADED, key);
    }
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LoadEnded(cache, key.toString(), duration, end));
    }
  }

  public void fillEnded(StoreKey key, @Nullable FillOutcome outcome) {
    if (outcome == FillOutcome.STORED) {
      problems.resolve(cache, Kind.VALUES_NOT_STORED, key);
    }
    if (events.hasListeners()) {
      events.emit(new CacheEvent.FillEnded(cache, key.toString(), outcome));
    }
  }

  public void invalidated(StoreKey key, boolean hard) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Invalidated(cache, key.toString(), hard));
    }
  }

  public void tagInvalidated(StoreKey key, @Nullable String tag) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.TagInvalidated(cache, key.toString(), tag));
    }
  }

  public void markerLost(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.MarkerLost(cache, key.toString()));
    }
  }

  public void invalidationQueued(StoreKey key) {
    invalidationQueued(key, "failed invalidations are queued for replay");
  }

  public void invalidationQueued(StoreKey key, String cause) {
    problems.report(cache, Kind.INVALIDATIONS_QUEUED, this, cause, null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationQueued(cache, key.toString()));
    }
  }

  public void invalidationReplayed(StoreKey key) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationReplayed(cache, key.toString()));
    }
  }

  public void invalidationOverflow(StoreKey key, boolean cleared) {
    problems.report(
        cache,
        Kind.INVALIDATIONS_OVERFLOWED,
        this,
        "the replay queue overflowed, so "
            + (cleared
                ? "the whole cache will be cleared"
                : "invalidations were dropped. This process reloads their keys, but others may serve the"
                    + " old values until then or until they expire"),
        null);
    if (events.hasListeners()) {
      events.emit(new CacheEvent.InvalidationOverflow(cache, key.toString(), cleared));
    }
  }

  public void droppedKeysCleared() {
    problems.resolve(cache, Kind.INVALIDATIONS_OVERFLOWED, this);
  }

  public void replayQueueEmpty() {
    problems.resolve(cache, Kind.INVALIDATIONS_QUEUED, this);
  }

  public void unstorable(StoreKey key, String cause) {
    problems.report(cache, Kind.VALUES_NOT_STORED, key, cause, null);
  }

  /** Reports a refresh that failed or, if the error is null, exceeded {@code maxLoadTime}. */
  public void refreshFailed(StoreKey key, String cause, @Nullable Throwable error) {
    problems.report(cache, Kind.REFRESH_FAILING, key, cause, error);
  }

  public void subscribed(boolean active) {
    if (active) {
      problems.resolve(cache, Kind.NOTIFICATIONS_UNAVAILABLE, this);
    } else if (!engine.isClosed()) {
      problems.report(cache, Kind.NOTIFICATIONS_UNAVAILABLE, this, "subscribing failed", null);
    }
  }
}
