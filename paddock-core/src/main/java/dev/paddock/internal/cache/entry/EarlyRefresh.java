/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.CacheConfiguration;
import dev.paddock.CacheEvent;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Decides at each hit whether to refresh the value before it expires. Thread-safe. */
public final class EarlyRefresh {
  /** The minimum load time for XFetch, because a time of 0 would never trigger a refresh. */
  private static final double MIN_LOAD_MILLIS = 1;

  private static final double MAX_LOAD_TTL_FRACTION = 0.1;

  private static final int REFRESHES_PER_SAMPLE = 16;
  private static final double TOO_EARLY_TTL_FRACTION = 0.5;
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Environment env;
  private final EventDispatcher<CacheEvent> events;
  private final String cacheName;
  private final double xFetchBeta;
  private final double refreshAtFraction;

  private final Object lock = new Object();
  private int sampledRefreshes;
  private double ttlFractionLeftSum;
  private boolean warned;
  private long lastWarningNanos;

  public EarlyRefresh(
      Environment env, EventDispatcher<CacheEvent> events, CacheConfiguration<?, ?> config) {
    this.env = env;
    this.events = events;
    this.cacheName = config.name();
    this.xFetchBeta = config.earlyRefresh();
    this.refreshAtFraction = config.earlyRefreshAt();
  }

  public boolean isOn() {
    return xFetchBeta > 0 || refreshAtFraction < 1;
  }

  /** Returns whether this hit should start a refresh. {@code random} is uniform in [0, 1). */
  public boolean isDue(StoredEntry entry, long nowMillis, double random) {
    long left = entry.softExpiryMillis() - nowMillis;
    long span = ttlMillis(entry);
    if (xFetchBeta > 0) {
      return isDue(left, span, entry.loadMillis(), xFetchBeta, random);
    }
    return refreshAtFraction < 1 && left <= (double) span * (1 - refreshAtFraction);
  }

  private static long ttlMillis(StoredEntry entry) {
    return Math.max(1, entry.softExpiryMillis() - entry.loadStartMillis() - entry.loadMillis());
  }

  /**
   * Implements XFetch, the probabilistic early expiration of Vattani, Chierichetti and Lowenstein:
   * "Optimal Probabilistic Cache Stampede Prevention", VLDB 2015, algorithm 1: refresh if {@code
   * now - delta * beta * ln(U) >= expiry}, U uniform in (0, 1].
   *
   * @param leftMillis the time until the value expires
   * @param spanMillis the value's whole TTL
   * @param random uniform in [0, 1)
   */
  public static boolean isDue(
      long leftMillis, long spanMillis, long loadMillis, double beta, double random) {
    double cap = (double) spanMillis * MAX_LOAD_TTL_FRACTION;
    double delta = Math.max(MIN_LOAD_MILLIS, Math.min((double) loadMillis, cap));
    return -delta * beta * Math.log(1 - random) >= leftMillis;
  }

  /** Records an early refresh, and emits an event if recent refreshes came much too early. */
  public void recordRefresh(String key, StoredEntry entry, long nowMillis) {
    if (xFetchBeta <= 0 || !events.hasListeners()) {
      return;
    }
    long span = ttlMillis(entry);
    double mean;
    synchronized (lock) {
      ttlFractionLeftSum += Math.max(0, entry.softExpiryMillis() - nowMillis) / (double) span;
      sampledRefreshes++;
      if (sampledRefreshes < REFRESHES_PER_SAMPLE) {
        return;
      }
      mean = ttlFractionLeftSum / sampledRefreshes;
      sampledRefreshes = 0;
      ttlFractionLeftSum = 0;
      long now = env.nanoTime();
      if (mean <= TOO_EARLY_TTL_FRACTION
          || (warned && now - lastWarningNanos < WARNING_INTERVAL_NANOS)) {
        return;
      }
      warned = true;
      lastWarningNanos = now;
    }
    events.emit(
        new CacheEvent.RefreshTooEarly(
            cacheName,
            key,
            Duration.ofMillis((long) (mean * (double) span)),
            Duration.ofMillis(span)));
  }
}
