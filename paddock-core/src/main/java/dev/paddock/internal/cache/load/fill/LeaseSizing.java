/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.fill;

import dev.paddock.CacheConfiguration;
import dev.paddock.CacheEvent;
import dev.paddock.internal.Checks;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the duration of one cache's fill leases, and reports if they are too short. Thread-safe.
 *
 * <p>An adaptive lease lasts twice as long as the slowest of the last 100 loads, within the floor
 * and the cap. That approximates a 99th percentile, however rarely the cache loads. The default cap
 * is two fifths of {@code maxWait}. If a lease outlasted the wait and its holder crashed, every
 * waiter would fail. Short leases have a price: if a process pauses for about half its lease, the
 * key is loaded twice. Shortening only the first lease would not be enough, because one slow load
 * would make the next leases outlast the wait again.
 */
public final class LeaseSizing {
  private static final int LOAD_HISTORY_SIZE = 100;

  private static final int SAMPLE_SIZE = 50;
  private static final double SHORT_LEASE_RATIO_TO_WARN = 0.1;
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Environment env;
  private final EventDispatcher<CacheEvent> events;
  private final String cacheName;
  private final boolean adaptive;
  private final boolean grows;
  private final boolean renews;
  private final long floorMillis;
  private final long capMillis;

  private final Object lock = new Object();

  private final long[] recentLoadMillis = new long[LOAD_HISTORY_SIZE];
  private int nextIndex;
  private volatile long leaseMillis;

  private int sampledLeases;
  private int renewedLeases;
  private int expiredLeases;
  private boolean warned;
  private long lastWarningNanos;

  public LeaseSizing(
      Environment env, EventDispatcher<CacheEvent> events, CacheConfiguration<?, ?> config) {
    this.env = env;
    this.events = events;
    this.cacheName = config.name();
    this.adaptive = config.leaseMeasured();
    this.grows = adaptive && config.maxWait().compareTo(config.leaseFloor()) > 0;
    this.renews = config.renewal();
    this.floorMillis = Checks.millisRoundedUp(config.leaseFloor());
    this.capMillis = Checks.millisRoundedUp(config.leaseCap());
    this.leaseMillis = Checks.millisRoundedUp(config.leaseTime());
  }

  public long leaseMillis() {
    return leaseMillis;
  }

  boolean renews() {
    return renews;
  }

  /**
   * Returns the duration that a renewal asks for. An adaptive lease grows as if its load had just
   * ended, so that a crowd of slow loads does not slow itself further with renewals.
   *
   * <p>It does not grow if {@code maxWait} is within the floor. The default cap is then minutes, so
   * a grown lease would fail every caller for up to a minute after a hang or a crash.
   */
  long renewalMillis(long grantedMillis, long heldNanos) {
    return grows ? Math.max(grantedMillis, millisFor(heldNanos / 1_000_000L)) : grantedMillis;
  }

  private long millisFor(long loadMillis) {
    return Math.clamp(2 * loadMillis, floorMillis, capMillis);
  }

  /**
   * Returns the delay before the first renewal. An adaptive lease is not renewed until halfway,
   * because nearly all loads have ended by then and need no renewal.
   */
  long firstRenewalDelayNanos(long grantedMillis) {
    return grantedMillis * 1_000_000L / (adaptive ? 2 : 3);
  }

  /** Records the duration of a load that returned or exceeded {@code maxLoadTime}. */
  public void recordLoadTime(long nanos) {
    if (!adaptive) {
      return;
    }
    // Round up, so that an equally slow load ends before its lease is first renewed.
    long millis = nanos / 1_000_000L + 1;
    synchronized (lock) {
      recentLoadMillis[nextIndex] = millis;
      nextIndex = (nextIndex + 1) % LOAD_HISTORY_SIZE;
      long slowest = 0;
      for (long each : recentLoadMillis) {
        slowest = Math.max(slowest, each);
      }
      leaseMillis = millisFor(slowest);
    }
  }

  /** Records whether a lease was renewed or expired. Reports leases as too short if many were. */
  public void recordLeaseEnd(StoreKey key, long lengthMillis, int renewals, boolean ranOut) {
    double fraction;
    synchronized (lock) {
      sampledLeases++;
      // Count renewals only for fixed-length leases, because renewing an adaptive lease is normal.
      renewedLeases += renewals > 0 && !adaptive ? 1 : 0;
      expiredLeases += ranOut ? 1 : 0;
      if (sampledLeases < SAMPLE_SIZE) {
        return;
      }
      fraction = (double) Math.max(renewedLeases, expiredLeases) / sampledLeases;
      sampledLeases = 0;
      renewedLeases = 0;
      expiredLeases = 0;
      long now = env.nanoTime();
      if (fraction <= SHORT_LEASE_RATIO_TO_WARN
          || (warned && now - lastWarningNanos < WARNING_INTERVAL_NANOS)) {
        return;
      }
      warned = true;
      lastWarningNanos = now;
    }
    if (events.hasListeners()) {
      events.emit(
          new CacheEvent.LeaseTooShort(
              cacheName, key.toString(), Duration.ofMillis(lengthMillis), fraction));
    }
  }
}
