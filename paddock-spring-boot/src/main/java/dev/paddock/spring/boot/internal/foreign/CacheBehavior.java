/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.foreign;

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

/** Tracks whether a {@link ForeignCache} is really shared, stores values late, or is failing. */
final class CacheBehavior {
  private static final Log log = Logs.of(ForeignCaches.class);

  /**
   * The cache is treated as local once it has failed this many times in a row to return a value
   * that another process loaded. One miss is not enough, because the value may have been evicted.
   */
  private static final int MISSES_TO_ASSUME_LOCAL = 3;

  private static final int SIGNAL_BYTES = 3 * Long.BYTES;
  private static final long ASSUME_LOCAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long LATE_READ_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long ASSUME_FAILING_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String name;
  private final long processId = UUID.randomUUID().getLeastSignificantBits();
  private final AtomicLong loadCounter = new AtomicLong();
  private final AtomicReference<byte[]> lastSignalWithoutValue = new AtomicReference<>(new byte[0]);
  private final AtomicInteger missingInARow = new AtomicInteger();
  private final AtomicBoolean warnedOfLocal = new AtomicBoolean();
  private final AtomicBoolean warnedOfKeyWithoutText = new AtomicBoolean();
  private volatile long localUntilNanos = System.nanoTime();
  private volatile boolean storesLate;
  private volatile long noLateReadsUntilNanos = System.nanoTime();
  private volatile long failingUntilNanos = System.nanoTime();

  CacheBehavior(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  /** Returns the bytes that tell waiters a load has ended: process ID, load number and time. */
  byte[] newSignal() {
    return ByteBuffer.allocate(SIGNAL_BYTES)
        .putLong(processId)
        .putLong(loadCounter.incrementAndGet())
        .putLong(System.currentTimeMillis())
        .array();
  }

  static long loadEndMillis(byte[] signal) {
    return signal.length < SIGNAL_BYTES ? 0 : ByteBuffer.wrap(signal).getLong(2 * Long.BYTES);
  }

  /**
   * Returns whether another process ran the load that a caller waited for. If so, records whether
   * the caller found its value, which shows whether the cache is shared.
   */
  boolean recordIfRemoteLoad(byte[] signal, boolean found) {
    if (signal.length >= SIGNAL_BYTES && ByteBuffer.wrap(signal).getLong() == processId) {
      return false;
    }
    if (found) {
      missingInARow.set(0);
    } else if (!Arrays.equals(lastSignalWithoutValue.getAndSet(signal), signal)
        && missingInARow.incrementAndGet() >= MISSES_TO_ASSUME_LOCAL) {
      localUntilNanos = System.nanoTime() + ASSUME_LOCAL_NANOS;
      if (!warnedOfLocal.getAndSet(true)) {
        log.warn(
            "Cache "
                + Logs.escaped(name)
                + " does not return the values that other instances store, so each instance loads"
                + " for itself. If the cache is not shared, set "
                + CacheOptions.property(name, "coordinate=false"));
      }
    }
    return true;
  }

  /** Returns whether the cache has recently failed to return values that other processes stored. */
  boolean seemsLocal() {
    return localUntilNanos - System.nanoTime() > 0;
  }

  /**
   * Returns whether to poll for a value that is still missing after its load has ended. Usually the
   * value is another tenant's or was evicted, so polling pauses for a while after it finds nothing.
   *
   * @param outdated whether that load ended before the caller's miss
   */
  boolean shouldAwaitLatePut(boolean outdated) {
    return (storesLate || !outdated) && noLateReadsUntilNanos - System.nanoTime() <= 0;
  }

  void onLateRead(boolean found) {
    storesLate = found;
    noLateReadsUntilNanos = System.nanoTime() + (found ? 0 : LATE_READ_PAUSE_NANOS);
  }

  void onFailedRead() {
    failingUntilNanos = System.nanoTime() + ASSUME_FAILING_NANOS;
  }

  boolean isFailing() {
    return failingUntilNanos - System.nanoTime() > 0;
  }

  void onKeyWithoutText(Class<?> type) {
    if (!warnedOfKeyWithoutText.getAndSet(true)) {
      log.warn(
          "Cache "
              + Logs.escaped(name)
              + " has a key of type "
              + type.getName()
              + " that cannot be turned into text, so its loads are not coordinated. Give the"
              + " annotation a key, such as key = \"#p0.id\", or implement toString.");
    }
  }
}
