/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.PaddockException;
import dev.paddock.StoreException;
import dev.paddock.cli.demo.setup.CacheSpec;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Measures the longest time that this process could not reach Redis, by polling a missing key. The
 * demo uses this to recognize runs that lost a lease only because the process stalled.
 *
 * <p>The probe uses Paddock's own connection and the same slot as the experiment's key, because
 * cluster masters fail independently.
 */
final class StallMeter {

  private static final long TICK_MILLIS = 10;

  private final Cache<String, String> probeCache;
  private final String prefix;
  private final AtomicLong longestStallNanos = new AtomicLong();
  private volatile @Nullable String key;

  StallMeter(Paddock paddock, String prefix) {
    this.probeCache =
        paddock
            .<String, String>cache(CacheSpec.PROBE_NAME, Codecs.string())
            .keyPrefix(prefix)
            .build();
    this.prefix = prefix;
  }

  void start() {
    Thread thread = new Thread(this::measure, "stall-meter");
    thread.setDaemon(true);
    thread.start();
  }

  /** Starts a new measurement against the server that holds the cache's key. */
  void beginMeasurement(CacheSpec spec) {
    longestStallNanos.set(0);
    key = "{" + spec.valueKey(prefix) + "}";
  }

  /**
   * Stops measuring and returns the longest stall since {@link #beginMeasurement}, in milliseconds.
   */
  long endMeasurement() {
    key = null;
    return TimeUnit.NANOSECONDS.toMillis(longestStallNanos.get());
  }

  private void measure() {
    try {
      long lastContact = System.nanoTime();
      while (true) {
        TimeUnit.MILLISECONDS.sleep(TICK_MILLIS);
        String probeKey = key;
        boolean contacted = probeKey == null || probe(probeKey);
        long now = System.nanoTime();
        if (probeKey != null) {
          long over = now - lastContact - TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS);
          longestStallNanos.accumulateAndGet(over, Math::max);
        }
        if (contacted) {
          lastContact = now;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (PaddockException e) {
      // Paddock was closed because the process is exiting.
      return;
    }
  }

  private boolean probe(String probeKey) {
    try {
      probeCache.lookup(probeKey);
      return true;
    } catch (StoreException e) {
      return false;
    }
  }
}
