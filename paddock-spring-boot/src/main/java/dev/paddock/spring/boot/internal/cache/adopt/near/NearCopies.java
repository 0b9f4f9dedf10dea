/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.util.concurrent.TimeUnit.MINUTES;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.Logs;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * One adopted cache's copies of the bytes that its reads have returned, by Redis key.
 *
 * <p>A read's reply is kept only in place of the placeholder that the read found before it was
 * sent. An invalidation removes that placeholder, so a reply that it has overtaken is not kept. The
 * subclasses decide when a key gets a placeholder, and when a copy may be served.
 */
public abstract sealed class NearCopies permits TrackedCopies, UntrackedCopies {
  private static final long SUSPENSION_NANOS = MINUTES.toNanos(1);
  private static final String SUSPENSION_REASON =
      "a cache-aside writes its keys in a pipeline, in MULTI or through a custom template";

  final NearMap entries;
  final long timeToLiveNanos;
  final Environment environment;
  private final String cacheName;
  private final LongAdder readsThatSkipCopies = new LongAdder();
  private final AtomicBoolean warnedOfSuspension = new AtomicBoolean();
  private final AtomicBoolean warnedOfFullHeap = new AtomicBoolean();
  private volatile long suspendedUntilNanos;

  NearCopies(String cacheName, NearMap entries, Duration timeToLive, Environment environment) {
    this.cacheName = cacheName;
    this.entries = entries;
    this.timeToLiveNanos = timeToLive.toNanos();
    this.environment = environment;
    this.suspendedUntilNanos = environment.nanoTime();
  }

  /** Returns a copy to serve, a placeholder for the reply of the caller's read, or null. */
  public abstract @Nullable NearEntry find(KeyRange key);

  /**
   * Keeps the value that a read has returned, if possible.
   *
   * @param found what {@link #find} returned before the read was sent
   */
  public void onHitInRedis(KeyRange key, @Nullable NearEntry found, byte[] value) {
    if (found == null || !found.equals(entries.get(key, environment.nanoTime()))) {
      return;
    }
    if (entries.makeRoom(key, value.length)) {
      entries.replace(key, found, found.withValue(value.clone()));
    } else if (!warnedOfFullHeap.getAndSet(true)) {
      warn(
          "has no room for a value, because all near caches together may use only 5% of the heap."
              + " Reads of such values go to Redis.");
    }
  }

  /**
   * Drops a copy that a read of Redis has shown to be outdated, so that no later read goes back.
   */
  public void dropIfDifferent(KeyRange key, byte @Nullable [] current) {
    NearEntry entry = entries.get(key, environment.nanoTime());
    if (entry != null && entry.hasValueOtherThan(current)) {
      entries.drop(key);
    }
  }

  /** Returns the counter of reads that went to Redis because the caller may save the value. */
  public LongAdder readsThatSkipCopies() {
    return readsThatSkipCopies;
  }

  /** Returns why no copies are served at the moment, or null if they are. */
  public @Nullable String whyPaused() {
    return isSuspended(environment.nanoTime()) ? SUSPENSION_REASON : null;
  }

  boolean isSuspended(long now) {
    return now - suspendedUntilNanos < 0;
  }

  boolean isFor(String cache) {
    return cacheName.equals(cache);
  }

  /** Serves and keeps no copies for a minute. */
  void suspend() {
    suspendedUntilNanos = environment.nanoTime() + SUSPENSION_NANOS;
    entries.drop(KeyRange.ALL);
    if (!warnedOfSuspension.getAndSet(true)) {
      warn(
          "pauses for a minute whenever "
              + SUSPENSION_REASON
              + ", because Paddock cannot see such a write end.");
    }
  }

  private void warn(String problem) {
    Logs.of(NearCaches.class)
        .warn("The near cache of \"" + Logs.escape(cacheName) + "\" " + problem);
  }
}
