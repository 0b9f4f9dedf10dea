/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one near cache, limited by their number and by a heap budget that all near caches
 * share. A hit takes no lock.
 *
 * <p>A full map considers only a random sample of the new entries, so popular keys soon get in and
 * rare ones seldom do. It evicts by the CLOCK algorithm: a hand moves over the entries, and spares
 * those that were read since it last passed.
 */
final class NearMap {
  private static final double SHARE_ADMITTED_WHEN_FULL = 1.0 / 8;
  private static final int MAX_EVICTION_CANDIDATES = 16;

  private final long maxEntries;
  private final AtomicLong freeBytes;
  private final Environment environment;
  private final Runnable sweepIfDue;
  private final Map<KeyRange, NearEntry> entries = new ConcurrentHashMap<>();
  private Iterator<KeyRange> hand = entries.keySet().iterator();

  NearMap(long maxEntries, AtomicLong freeBytes, Environment environment, Runnable sweepIfDue) {
    this.maxEntries = maxEntries;
    this.freeBytes = freeBytes;
    this.environment = environment;
    this.sweepIfDue = sweepIfDue;
  }

  /** Returns the key's entry unless it has expired. */
  @Nullable NearEntry get(KeyRange key, long now) {
    NearEntry entry = entries.get(key);
    if (entry != null && entry.hasExpired(now)) {
      remove(key, entry);
      return null;
    }
    // Write the flag only once, so that the readers of a hot key do not contend for it.
    if (entry != null && !entry.recentlyRead) {
      entry.recentlyRead = true;
    }
    return entry;
  }

  /** Adds an entry if the key has none, and there is room. */
  boolean add(KeyRange key, NearEntry entry) {
    sweepIfDue.run();
    long bytes = entry.sizeWith(key);
    boolean fits = entries.size() < maxEntries ? makeRoom(key, bytes) : sometimesEvict(key, bytes);
    return fits && replace(key, null, entry);
  }

  /** Returns whether the heap budget has this many bytes left, possibly after an eviction. */
  boolean makeRoom(KeyRange key, long bytes) {
    sweepIfDue.run();
    return bytes <= freeBytes.get() || sometimesEvict(key, bytes);
  }

  private boolean sometimesEvict(KeyRange newKey, long bytes) {
    return environment.randomUnit() < SHARE_ADMITTED_WHEN_FULL && evict(newKey, bytes);
  }

  /** Evicts one or more entries if that leaves enough free bytes, and otherwise none. */
  private synchronized boolean evict(KeyRange newKey, long bytes) {
    if (!hand.hasNext()) {
      hand = entries.keySet().iterator();
    }
    List<KeyRange> victims = new ArrayList<>();
    long available = freeBytes.get();
    for (int i = 0; i < MAX_EVICTION_CANDIDATES && hand.hasNext(); i++) {
      KeyRange key = hand.next();
      NearEntry entry = entries.get(key);
      if (entry == null || key.equals(newKey)) {
        continue;
      }
      if (entry.recentlyRead) {
        entry.recentlyRead = false;
        continue;
      }
      victims.add(key);
      available += entry.sizeWith(key);
      if (available >= bytes) {
        victims.forEach(this::drop);
        return true;
      }
    }
    return false;
  }

  /** Stores an entry if the key still has the expected one, and the heap budget allows it. */
  boolean replace(KeyRange key, @Nullable NearEntry expected, NearEntry next) {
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

  void remove(KeyRange key, NearEntry entry) {
    if (entries.remove(key, entry)) {
      freeBytes.addAndGet(entry.sizeWith(key));
    }
  }

  /** Drops the entries in a range, and returns whether there were any. */
  boolean drop(KeyRange range) {
    if (!range.isPattern()) {
      NearEntry dropped = entries.remove(range);
      if (dropped != null) {
        freeBytes.addAndGet(dropped.sizeWith(range));
      }
      return dropped != null;
    }
    if (entries.isEmpty()) {
      return false;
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
    entries.forEach((key, entry) -> {
      if (entry.hasExpired(now)) {
        remove(key, entry);
      }
    });
  }
}
