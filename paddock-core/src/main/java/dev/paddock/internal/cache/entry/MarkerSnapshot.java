/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.entry.MarkerCommands.Reply;
import dev.paddock.internal.cache.protocol.MarkerStore.Marker;
import dev.paddock.internal.cache.protocol.MarkerStore.TagLog;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The markers (invalidation records) of a value's cache and tags, read before its load or put.
 *
 * <p>A loader can add tags whose markers are not in the snapshot. If such a tag is invalidated
 * during the load and Redis evicts its marker, the tag looks as if it was never invalidated. These
 * tags are therefore checked against the cache's log of tag invalidations.
 */
public final class MarkerSnapshot {
  /** How long {@link Marker}s outlive a value's TTL, to allow for the write and its retries. */
  static final long TTL_MARGIN_MILLIS = 60_000;

  private final Environment env;
  private final BarrierCache barriers;
  private final long markerTtlMillis;
  private final long takenAtNanos;
  private final Map<String, Reply> initialMarkers;
  private final Map<String, Reply> knownMarkers;
  private volatile boolean verificationFailed;

  MarkerSnapshot(
      Environment env,
      BarrierCache barriers,
      long markerTtlMillis,
      Map<String, Reply> initialMarkers) {
    this.env = env;
    this.barriers = barriers;
    this.markerTtlMillis = markerTtlMillis;
    this.takenAtNanos = env.nanoTime();
    this.initialMarkers = initialMarkers;
    this.knownMarkers = new ConcurrentHashMap<>(initialMarkers);
  }

  /**
   * Adds the {@link MarkerVersions} to a loaded entry, and makes its markers outlive the entry. An
   * entry that can't be shown to be valid gets a load start of 0, which every reader treats as
   * invalidated.
   */
  public void addVersionsToLoad(StoredEntry entry, long ttlMillis, Consumer<StoredEntry> then) {
    Consumer<Boolean> finish =
        valid -> {
          verificationFailed = !valid;
          then.accept(
              valid
                  ? withVersions(entry, adjustedLoadStart(entry.tags(), entry.loadStartMillis()))
                  : entry.withLoadStart(0));
        };
    long neededMillis = ttlMillis + TTL_MARGIN_MILLIS;
    List<String> labels = BarrierCache.labelsOf(entry.tags());
    labels.removeIf(label -> hasTtlOfAtLeast(label, neededMillis));
    barriers.commands.createOrExtend(
        labels,
        Math.max(markerTtlMillis, neededMillis),
        false,
        (replies, error) -> {
          if (replies == null) {
            finish.accept(false);
          } else {
            verifyAddedTags(replies, finish);
          }
        });
  }

  /** Returns whether the cache or a tag was invalidated at most this long before the snapshot. */
  public boolean showInvalidationWithin(Duration time) {
    for (Reply reply : initialMarkers.values()) {
      if (reply.marker().barrierMillis() > 0
          && barriers.ageMillis(reply.marker()) < time.toMillis()) {
        return true;
      }
    }
    return false;
  }

  private boolean hasTtlOfAtLeast(String label, long millis) {
    Reply reply = initialMarkers.get(label);
    return reply != null
        && reply.marker().ttlMillis() - (env.nanoTime() - reply.sentNanos()) / 1_000_000 >= millis;
  }

  private void verifyAddedTags(Map<String, Reply> replies, Consumer<Boolean> then) {
    List<String> doubtful = new ArrayList<>();
    replies.forEach((label, reply) -> {
      // If a marker was read before the load, keep that version, so readers notice any change.
      if (knownMarkers.putIfAbsent(label, reply) == null && !predatesLoad(label, reply.marker())) {
        doubtful.add(label);
      }
    });
    if (doubtful.isEmpty()) {
      then.accept(true);
      return;
    }
    Marker cacheMarker = marker(BarrierCache.CACHE_LABEL);
    barriers.commands.readLog(
        cacheMarker.logLength(),
        (log, error) ->
            then.accept(
                log != null
                    && log.version() == cacheMarker.version()
                    && doubtful.stream().noneMatch(label -> mayBeInvalidated(label, log))));
  }

  private boolean predatesLoad(String label, Marker marker) {
    MarkerVersions.SeenMarker seen = barriers.versions.lastSeen(label);
    return seen.version() == marker.version() && seen.versionFirstSeenNanos() - takenAtNanos < 0;
  }

  private boolean mayBeInvalidated(String label, TagLog log) {
    // An incomplete log reports every tag as invalidated. If the tag still has an invalidation
    // timestamp, ignore an incomplete log: readers check the entry against that timestamp anyway.
    return (log.complete() || marker(label).barrierMillis() == 0) && log.mayContain(label);
  }

  /**
   * Adds the {@link MarkerVersions} to a put's entry, and dates it after all earlier invalidations.
   *
   * @param invalidationCount the {@link BarrierCache#invalidationCount()} when the put was called
   */
  StoredEntry addVersionsToPut(StoredEntry entry, long callNanos, long invalidationCount) {
    long start = entry.loadStartMillis();
    for (Map.Entry<String, Reply> each : initialMarkers.entrySet()) {
      Marker marker = each.getValue().marker();
      long queuedMillis = (each.getValue().sentNanos() - callNanos) / 1_000_000;
      if (barriers.wasInvalidatedSince(each.getKey(), invalidationCount)
          || (marker.barrierMillis() >= entry.loadStartMillis()
              && barriers.ageMillis(marker) <= queuedMillis)) {
        // An invalidation came after the put was called. Mark the entry itself as invalid, so that
        // it stays invalid even if Redis loses the invalidation's marker.
        return entry.withLoadStart(0);
      }
      start = Math.max(start, marker.barrierMillis() + 1);
    }
    return withVersions(entry, start);
  }

  /**
   * Moves a load's start time past the invalidation timestamps that were read before the load.
   * Those timestamps include {@code tagSkew}, so they can be later than the real start.
   */
  private long adjustedLoadStart(List<String> tags, long loadStartMillis) {
    long start = loadStartMillis;
    for (String label : BarrierCache.labelsOf(tags)) {
      Reply reply = initialMarkers.get(label);
      // If an invalidation was under 1 ms old when read, do not move the start past it. A second
      // invalidation during the load could get the same timestamp, and would then be missed.
      if (reply != null && barriers.ageMillis(reply.marker()) > 0) {
        start = Math.max(start, reply.marker().barrierMillis() + 1);
      }
    }
    return start;
  }

  private StoredEntry withVersions(StoredEntry entry, long startMillis) {
    List<Long> versions = new ArrayList<>();
    for (String label : BarrierCache.labelsOf(entry.tags())) {
      versions.add(marker(label).version());
    }
    return entry.withLoadStart(startMillis).withMarkerVersions(versions);
  }

  private Marker marker(String label) {
    return requireNonNull(knownMarkers.get(label)).marker();
  }

  boolean mayShareLoadedValue(List<String> tags, long loadStartMillis) {
    if (verificationFailed
        || !barriers.mayShareLoadedValue(tags, adjustedLoadStart(tags, loadStartMillis))) {
      return false;
    }
    for (String label : BarrierCache.labelsOf(tags)) {
      boolean unchanged =
          knownMarkers.containsKey(label)
              ? barriers.versions.lastSeen(label).version() == marker(label).version()
              : barriers.versions.lastSeen(BarrierCache.CACHE_LABEL).logLength()
                  == marker(BarrierCache.CACHE_LABEL).logLength();
      if (!unchanged) {
        return false;
      }
    }
    return true;
  }
}
