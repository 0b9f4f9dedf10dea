/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;

import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.Logs;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One adopted cache's copies of the bytes that its reads have returned, by Redis key.
 *
 * <p>A key has three entries in turn: its watch was sent, Redis confirmed the watch, and a read
 * that began after that returned a value. Each replaces the very entry that came before it. If a
 * change has dropped that entry in the meantime, the late reply is therefore not kept.
 *
 * <p>There is no eviction policy: a full map takes no new key until entries expire.
 */
public final class NearCopies {
  /** An estimate of the heap that an entry needs besides its key and value. */
  private static final int ENTRY_OVERHEAD_BYTES = 160;

  private static final long SUSPENSION_NANOS = MINUTES.toNanos(1);
  private static final long PTTL_OF_MISSING_KEY = -2;
  private static final long PTTL_WITHOUT_EXPIRY = -1;

  /** The state of one key. It is immutable, and compared by identity. */
  public static final class Entry {
    private final TrackingSession session;
    private final long expiresAtNanos;
    private final boolean watched;
    private final byte @Nullable [] value;

    private Entry(
        TrackingSession session, long expiresAtNanos, boolean watched, byte @Nullable [] value) {
      this.session = session;
      this.expiresAtNanos = expiresAtNanos;
      this.watched = watched;
      this.value = value;
    }

    /** Returns the caller's own copy of the value, or null if the caller must read Redis. */
    public byte @Nullable [] value() {
      return value == null ? null : value.clone();
    }

    private long sizeWith(KeyRange key) {
      return (long) ENTRY_OVERHEAD_BYTES + key.text().length() + (value == null ? 0 : value.length);
    }
  }

  private final String cacheName;
  private final long maxEntries;
  private final long timeToLiveNanos;
  private final Supplier<@Nullable TrackingSession> sessions;
  private final Environment environment;
  private final AtomicLong freeBytes;
  private final Map<KeyRange, Entry> entries = new ConcurrentHashMap<>();
  private final AtomicBoolean warnedOfSuspension = new AtomicBoolean();
  private final AtomicBoolean warnedOfFullHeap = new AtomicBoolean();
  private volatile long suspendedUntilNanos;

  NearCopies(
      String cacheName,
      long maxEntries,
      Duration timeToLive,
      Supplier<@Nullable TrackingSession> sessions,
      Environment environment,
      AtomicLong freeBytes) {
    this.cacheName = cacheName;
    this.maxEntries = maxEntries;
    this.timeToLiveNanos = timeToLive.toNanos();
    this.sessions = sessions;
    this.environment = environment;
    this.freeBytes = freeBytes;
    this.suspendedUntilNanos = environment.nanoTime();
  }

  /** Returns the key's entry if Redis is watching the key and its reports are current. */
  public @Nullable Entry find(KeyRange key) {
    long now = environment.nanoTime();
    // Check the session first. The reports that made it current have then dropped their entries.
    TrackingSession session = currentSession(now);
    Entry entry = session == null ? null : entries.get(key);
    if (entry != null && (now - entry.expiresAtNanos >= 0 || !entry.session.equals(session))) {
      remove(key, entry);
      return null;
    }
    return entry != null && entry.watched ? entry : null;
  }

  private @Nullable TrackingSession currentSession(long now) {
    TrackingSession session = now - suspendedUntilNanos < 0 ? null : sessions.get();
    return session != null && session.isCurrent(now) ? session : null;
  }

  /**
   * Handles a hit in Redis: keeps its value, or else asks Redis to watch the key.
   *
   * @param found what {@link #find} returned before the read was sent
   */
  public void onHitInRedis(KeyRange key, @Nullable Entry found, byte[] value) {
    if (found == null) {
      watch(key);
    } else if (value.length <= freeBytes.get()) {
      replace(key, found, new Entry(found.session, found.expiresAtNanos, true, value.clone()));
    } else if (!warnedOfFullHeap.getAndSet(true)) {
      warn(
          "has no room for a value, because all near caches together may use only 5% of the heap."
              + " Reads of such values go to Redis.");
    }
  }

  private void watch(KeyRange key) {
    long now = environment.nanoTime();
    TrackingSession session = currentSession(now);
    if (session == null || entries.size() >= maxEntries) {
      return;
    }
    Entry sent = new Entry(session, now + timeToLiveNanos, false, null);
    if (!replace(key, null, sent)) {
      return;
    }
    var unused =
        session
            .watch(key)
            .whenComplete(
                (millisLeft, failure) -> {
                  if (failure != null || millisLeft == PTTL_OF_MISSING_KEY) {
                    remove(key, sent);
                    return;
                  }
                  // Follow the key's TTL here, because Redis may report an expiry minutes late.
                  long nanos =
                      millisLeft == PTTL_WITHOUT_EXPIRY
                          ? timeToLiveNanos
                          : Math.min(timeToLiveNanos, MILLISECONDS.toNanos(millisLeft));
                  replace(key, sent, new Entry(session, now + nanos, true, null));
                });
  }

  /** Stores an entry if the key still has the expected one, and the heap budget allows it. */
  private boolean replace(KeyRange key, @Nullable Entry expected, Entry next) {
    long growth = next.sizeWith(key) - (expected == null ? 0 : expected.sizeWith(key));
    boolean replaced =
        freeBytes.addAndGet(-growth) >= 0
            && (expected == null
                ? entries.putIfAbsent(key, next) == null
                : entries.replace(key, expected, next));
    if (!replaced) {
      freeBytes.addAndGet(growth);
    }
    return replaced;
  }

  private void remove(KeyRange key, Entry entry) {
    if (entries.remove(key, entry)) {
      freeBytes.addAndGet(entry.sizeWith(key));
    }
  }

  /** Drops the entries in a range, and returns whether there were any. */
  boolean drop(KeyRange range) {
    if (!range.isPattern()) {
      Entry dropped = entries.remove(range);
      if (dropped != null) {
        freeBytes.addAndGet(dropped.sizeWith(range));
      }
      return dropped != null;
    }
    Predicate<KeyRange> matches = range.matcher();
    boolean any = false;
    for (KeyRange key : entries.keySet()) {
      any |= matches.test(key) && drop(key);
    }
    return any;
  }

  void dropExpired() {
    long now = environment.nanoTime();
    entries.forEach(
        (key, entry) -> {
          if (now - entry.expiresAtNanos >= 0) {
            remove(key, entry);
          }
        });
  }

  boolean isFor(String cache) {
    return cacheName.equals(cache);
  }

  /** Serves and keeps no copies for a minute. */
  void suspend() {
    suspendedUntilNanos = environment.nanoTime() + SUSPENSION_NANOS;
    if (!entries.isEmpty()) {
      drop(KeyRange.ALL);
    }
    if (!warnedOfSuspension.getAndSet(true)) {
      warn(
          "pauses for a minute whenever a cache-aside writes its keys in a pipeline, in MULTI or"
              + " through a custom template, because Paddock cannot see such a write end.");
    }
  }

  private void warn(String problem) {
    Logs.of(NearCaches.class)
        .warn("The near cache of \"" + Logs.escape(cacheName) + "\" " + problem);
  }
}
