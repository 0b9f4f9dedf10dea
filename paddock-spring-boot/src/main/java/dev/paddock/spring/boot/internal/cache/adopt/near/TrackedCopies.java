/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A near cache whose copies are invalidated by Redis's client tracking.
 *
 * <p>A value is copied only after Redis has begun to track its key, so that no change is missed:
 *
 * <ol>
 *   <li>The first hit in Redis sends a <em>watch</em>, which is a PTTL on the tracking connection.
 *   <li>The reply confirms that Redis tracks the key.
 *   <li>The next read that starts after this reply keeps its value as the copy.
 * </ol>
 *
 * <p>A copy expires no later than the TTL from step 2. If the key is overwritten before step 3, the
 * copy has the new value but the old TTL. Redis's report of that write drops it within a second.
 */
final class TrackedCopies extends NearCopies {
  private static final long PTTL_OF_MISSING_KEY = -2;
  private static final long PTTL_WITHOUT_EXPIRY = -1;

  /** The entry of a key whose watch Redis has confirmed. It is valid only in that session. */
  private static final class WatchedEntry extends NearEntry {
    final TrackingSession session;

    WatchedEntry(TrackingSession session, long expiresAtNanos, byte @Nullable [] value) {
      super(expiresAtNanos, value);
      this.session = session;
    }

    @Override
    NearEntry withValue(byte[] bytes) {
      return new WatchedEntry(session, expiresAtNanos, bytes);
    }
  }

  private final EchoLoop echoes;

  /** How long Redis keeps a value after its TTL. A copy ends with the TTL. */
  private final long staleMillis;

  TrackedCopies(
      String cache,
      NearMap map,
      Duration ttl,
      Duration staleFor,
      Environment environment,
      EchoLoop echoes) {
    super(cache, map, ttl, environment);
    this.staleMillis = staleFor.toMillis();
    this.echoes = echoes;
  }

  @Override
  public @Nullable NearEntry find(KeyRange key) {
    long now = environment.nanoTime();
    // Check the session first. The reports that made it current have then dropped their entries.
    TrackingSession session = currentSession(now);
    if (session != null && entries.get(key, now) instanceof WatchedEntry entry) {
      if (entry.session.equals(session)) {
        return entry;
      }
      entries.remove(key, entry);
    }
    return null;
  }

  private @Nullable TrackingSession currentSession(long now) {
    TrackingSession session = isSuspended(now) ? null : echoes.session(now);
    return session != null && session.isCurrent(now) ? session : null;
  }

  @Override
  public void onHitInRedis(KeyRange key, @Nullable NearEntry found, byte[] value) {
    if (found == null) {
      watch(key);
    } else {
      super.onHitInRedis(key, found, value);
    }
  }

  private void watch(KeyRange key) {
    long now = environment.nanoTime();
    TrackingSession session = currentSession(now);
    NearEntry sent = new NearEntry(now + timeToLiveNanos, null);
    if (session == null || entries.get(key, now) != null || !entries.add(key, sent)) {
      return;
    }
    var _ =
        session
            .watch(key)
            .whenComplete((millisLeft, failure) -> {
              if (failure != null || millisLeft == PTTL_OF_MISSING_KEY) {
                entries.remove(key, sent);
                return;
              }
              // Follow the key's TTL here, because Redis may report an expiry minutes late.
              long nanos =
                  millisLeft == PTTL_WITHOUT_EXPIRY
                      ? timeToLiveNanos
                      : Math.min(timeToLiveNanos, MILLISECONDS.toNanos(millisLeft - staleMillis));
              entries.replace(key, sent, new WatchedEntry(session, now + nanos, null));
            });
  }

  @Override
  public @Nullable String whyPaused() {
    String suspension = super.whyPaused();
    return suspension != null ? suspension : echoes.whyPaused();
  }
}
