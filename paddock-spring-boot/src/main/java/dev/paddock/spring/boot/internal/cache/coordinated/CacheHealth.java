/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.logging.Log;

/**
 * Tracks whether a {@link CoordinatedCache} is really shared, stores values late, or is failing.
 */
final class CacheHealth {
  private static final Log log = Logs.of(CacheHealth.class);

  /**
   * The cache is treated as unshared once it has failed this many times in a row to return a value
   * that another process loaded. One miss is not enough, because the value may have been evicted.
   */
  private static final int MISSES_TO_ASSUME_UNSHARED = 3;

  private static final int LOAD_END_SIGNAL_BYTES = 3 * Long.BYTES;
  private static final long ASSUME_UNSHARED_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How long waiters stop polling for a late put after such polling has found nothing. */
  private static final long POLLING_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long ASSUME_FAILING_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String name;
  private final long processId = UUID.randomUUID().getLeastSignificantBits();
  private final AtomicLong loadCounter = new AtomicLong();
  private final AtomicReference<byte[]> lastSignalWithoutValue = new AtomicReference<>(new byte[0]);
  private final AtomicInteger consecutiveMissingValues = new AtomicInteger();
  private final AtomicBoolean warnedOfUnsharedCache = new AtomicBoolean();
  private final AtomicBoolean warnedOfUnformattableKey = new AtomicBoolean();
  private volatile long assumeUnsharedUntilNanos = System.nanoTime();
  private volatile boolean hasDelayedPuts;
  private volatile long pollingPausedUntilNanos = System.nanoTime();
  private volatile long assumeFailingUntilNanos = System.nanoTime();

  CacheHealth(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  /** Returns the bytes that tell waiters a load has ended: process ID, load number and time. */
  byte[] newLoadEndSignal() {
    return ByteBuffer.allocate(LOAD_END_SIGNAL_BYTES)
        .putLong(processId)
        .putLong(loadCounter.incrementAndGet())
        .putLong(System.currentTimeMillis())
        .array();
  }

  static long loadEndMillis(byte[] signal) {
    return signal.length < LOAD_END_SIGNAL_BYTES
        ? 0
        : ByteBuffer.wrap(signal).getLong(2 * Long.BYTES);
  }

  /**
   * Returns whether another process ran the load that a caller waited for. If so, records whether
   * the caller found its value, which shows whether the cache is shared.
   */
  boolean recordIfRemoteLoad(byte[] signal, boolean valueFound) {
    if (signal.length >= LOAD_END_SIGNAL_BYTES && ByteBuffer.wrap(signal).getLong() == processId) {
      return false;
    }
    if (valueFound) {
      consecutiveMissingValues.set(0);
    } else if (!Arrays.equals(lastSignalWithoutValue.getAndSet(signal), signal)
        && consecutiveMissingValues.incrementAndGet() >= MISSES_TO_ASSUME_UNSHARED) {
      assumeUnsharedUntilNanos = System.nanoTime() + ASSUME_UNSHARED_NANOS;
      if (!warnedOfUnsharedCache.getAndSet(true)) {
        log.warn(
            "Cache "
                + Logs.escape(name)
                + " does not return the values that other instances store, so each instance loads"
                + " for itself. If the cache is not shared, set "
                + CacheOptions.propertyName(name, "coordinate=false"));
      }
    }
    return true;
  }

  boolean seemsUnshared() {
    return assumeUnsharedUntilNanos - System.nanoTime() > 0;
  }

  /**
   * Returns whether to poll for a value that is still missing after its load has ended. The put may
   * be delayed, but more often the value belongs to another tenant or was evicted. So once polling
   * has found nothing, this method returns false for a while.
   *
   * @param outdated whether the load ended before the caller's miss
   */
  boolean shouldAwaitLatePut(boolean outdated) {
    return (hasDelayedPuts || !outdated) && pollingPausedUntilNanos - System.nanoTime() <= 0;
  }

  void recordLatePutPoll(boolean valueFound) {
    hasDelayedPuts = valueFound;
    pollingPausedUntilNanos = System.nanoTime() + (valueFound ? 0 : POLLING_PAUSE_NANOS);
  }

  void onFailedRead() {
    assumeFailingUntilNanos = System.nanoTime() + ASSUME_FAILING_NANOS;
  }

  boolean hasRecentReadFailure() {
    return assumeFailingUntilNanos - System.nanoTime() > 0;
  }

  void warnOfUnformattableKey(Class<?> type) {
    if (!warnedOfUnformattableKey.getAndSet(true)) {
      log.warn(
          "Cache "
              + Logs.escape(name)
              + " has a key of type "
              + type.getName()
              + " that cannot be turned into text, so its loads are not coordinated. Give the"
              + " annotation a key, such as key = \"#p0.id\", or implement toString.");
    }
  }
}
