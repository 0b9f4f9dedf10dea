/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.redis.KeyTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The near caches of one connection factory's adopted caches. They follow four rules:
 *
 * <ol>
 *   <li>The bytes of a hit in Redis are kept as a copy. See {@link NearCopies}.
 *   <li>A copy expires after its TTL, and is invalidated when this instance's write of the key
 *       ends. See {@link #drop}.
 *   <li>With tracking, Redis's reports invalidate copies too, and copies are served only while an
 *       echo is less than a second old. This is the only rule for faults. See {@link
 *       TrackingSession}.
 *   <li>Callers that could save an outdated value always read Redis. See {@code NearRead}.
 * </ol>
 *
 * <p>No method blocks.
 */
public final class NearCaches {
  private static final long SWEEP_INTERVAL_NANOS = SECONDS.toNanos(1);

  /** What is left of the 5% of the heap that all copies in this JVM share. */
  public static final AtomicLong FREE_HEAP_BYTES =
      new AtomicLong(Runtime.getRuntime().maxMemory() / 20);

  private final Environment environment;
  private final AtomicLong freeBytes;
  private final List<NearCopies> caches = new CopyOnWriteArrayList<>();
  private final EchoLoop echoes;
  private final AtomicLong nextSweepNanos;
  private volatile boolean paused;
  private volatile boolean closed;

  public NearCaches(Supplier<KeyTracker> trackers, Environment environment, AtomicLong freeBytes) {
    this.environment = environment;
    this.freeBytes = freeBytes;
    this.echoes = new EchoLoop(trackers, environment, this::dropTracked, this::isStopped);
    this.nextSweepNanos = new AtomicLong(environment.nanoTime());
  }

  /** Returns the setting that turns tracking off, and its price, for the end of a warning. */
  public static String untrackedAdvice(String property) {
    return property
        + "=false, which lets reads be stale for near-time-to-live (1s by default). Code that"
        + " reads a value, changes it and saves it can then lose updates";
  }

  public NearCopies add(
      String cache, long maxEntries, Duration timeToLive, boolean tracking, Duration staleFor) {
    NearMap map = new NearMap(maxEntries, freeBytes, environment, this::sweepIfDue);
    NearCopies copies =
        tracking
            ? new TrackedCopies(cache, map, timeToLive, staleFor, environment, echoes)
            : new UntrackedCopies(cache, map, timeToLive, environment, this::isStopped);
    caches.add(copies);
    return copies;
  }

  /**
   * Drops the copies of changed keys from all caches, because caches can share keys. This instance
   * calls it when one of its own writes ends, because Redis's report can come after the next read.
   */
  public void drop(KeyRange range) {
    for (NearCopies copies : caches) {
      copies.entries.drop(range);
    }
  }

  public void drop(byte[] key) {
    if (!caches.isEmpty()) {
      drop(KeyRange.key(key));
    }
  }

  private void dropTracked(KeyRange range) {
    for (NearCopies copies : caches) {
      if (copies instanceof TrackedCopies) {
        copies.entries.drop(range);
      }
    }
  }

  public void dropCache(String cache) {
    caches.stream()
        .filter(each -> each.isFor(cache))
        .forEach(each -> each.entries.drop(KeyRange.ALL));
  }

  /**
   * Suspends the near caches that a cache-aside's write may concern, if Paddock cannot see when
   * that write ends. Dropping the copy would not do, because another caller could copy the old
   * value again before the write reaches Redis.
   */
  public void suspendForUnseenWrite(String cacheAside, List<KeyRange> ranges) {
    for (NearCopies copies : caches) {
      if (copies.isFor(cacheAside) || ranges.stream().anyMatch(copies.entries::drop)) {
        copies.suspend();
      }
    }
  }

  /** Frees the expired entries of all caches, so that an idle one does not hold the heap budget. */
  private void sweepIfDue() {
    long now = environment.nanoTime();
    long due = nextSweepNanos.get();
    if (now - due >= 0
        && !closed
        && nextSweepNanos.compareAndSet(due, now + SWEEP_INTERVAL_NANOS)) {
      try {
        environment.executor().execute(() -> caches.forEach(each -> each.entries.dropExpired()));
      } catch (RejectedExecutionException e) {
        // A full or closed executor must not fail the read. The next sweep catches up.
      }
    }
  }

  /** Gives up the connection while the application is stopped, as a JVM checkpoint requires. */
  public void setPaused(boolean pause) {
    paused = pause;
    releaseIfStopped();
  }

  public void close() {
    closed = true;
    releaseIfStopped();
  }

  private void releaseIfStopped() {
    if (isStopped()) {
      echoes.endSessionIfStopped();
      drop(KeyRange.ALL);
    }
  }

  private boolean isStopped() {
    return paused || closed;
  }
}
