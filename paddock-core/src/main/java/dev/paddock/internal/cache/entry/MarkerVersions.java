/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static dev.paddock.internal.cache.protocol.MarkerStore.NO_VERSION;
import static java.util.Objects.requireNonNull;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.cache.entry.BarrierCache.Verdict;
import dev.paddock.internal.cache.protocol.MarkerStore.Marker;
import dev.paddock.internal.cache.protocol.MarkerStore.TagLog;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the store has lost a marker, the record of a tag's or cache's last invalidation.
 * Each value stores its markers' versions, which are compared with those that this process saw
 * last. {@link BarrierCache} refreshes the versions together with the timestamps.
 *
 * <p>Versions are unordered, so a mismatch may also mean that this process or a replica is behind.
 * Only the primary can reject a value.
 */
final class MarkerVersions {
  record SeenMarker(long version, long logLength, long sentNanos, long versionFirstSeenNanos) {}

  private static final SeenMarker NEVER_SEEN = new SeenMarker(NO_VERSION, 0, 0, 0);

  private final Environment env;
  private final BarrierCache barriers;
  private final AtomicReference<@Nullable SeenMarker> cacheMarker = new AtomicReference<>();
  private final Cache<String, SeenMarker> tagMarkers =
      Caffeine.newBuilder()
          .maximumSize(BarrierCache.MAX_CACHED_TAGS)
          .executor(Runnable::run)
          .build();

  /** The full log of tag invalidations, fetched only for values without marker versions. */
  private volatile @Nullable TagLog fullTagLog;

  MarkerVersions(Environment env, BarrierCache barriers) {
    this.env = env;
    this.barriers = barriers;
  }

  SeenMarker lastSeen(String label) {
    SeenMarker seen =
        label.equals(BarrierCache.CACHE_LABEL) ? cacheMarker.get() : tagMarkers.getIfPresent(label);
    return seen == null ? NEVER_SEEN : seen;
  }

  void observe(String label, long version, long logLength, long sentNanos) {
    SeenMarker seen = new SeenMarker(version, logLength, sentNanos, env.nanoTime());
    if (label.equals(BarrierCache.CACHE_LABEL)) {
      cacheMarker.updateAndGet(before -> before == null ? seen : latest(before, seen));
    } else {
      tagMarkers.asMap().merge(label, seen, MarkerVersions::latest);
    }
  }

  private static SeenMarker latest(SeenMarker before, SeenMarker seen) {
    if (before.sentNanos - seen.sentNanos > 0) {
      return before;
    }
    return before.version == seen.version
        ? new SeenMarker(seen.version, seen.logLength, seen.sentNanos, before.versionFirstSeenNanos)
        : seen;
  }

  /** Discards a {@link Marker}'s cached version, so that the next check asks the store. */
  void forget(String label) {
    observe(label, NO_VERSION, lastSeen(label).logLength, env.nanoTime());
  }

  Verdict checkCachedVersions(StoredEntry entry) {
    List<Long> versions = entry.markerVersions();
    if (versions.isEmpty()) {
      return checkUnversioned(entry);
    }
    for (int i = 0; i < versions.size(); i++) {
      String label =
          i == 0 ? BarrierCache.CACHE_LABEL : BarrierCache.labelOf(entry.tags().get(i - 1));
      if (lastSeen(label).version != versions.get(i)) {
        return Verdict.UNKNOWN;
      }
    }
    return Verdict.VALID;
  }

  /**
   * Checks a stored entry of the format without marker versions. A tag's marker counts as lost if
   * the tag appears in the log of tag invalidations but has no invalidation timestamp.
   */
  private Verdict checkUnversioned(StoredEntry entry) {
    SeenMarker cache = lastSeen(BarrierCache.CACHE_LABEL);
    if (entry.tags().isEmpty() || cache.logLength == 0) {
      return Verdict.VALID;
    }
    TagLog log = fullTagLog;
    return log == null || log.version() != cache.version || log.length() < cache.logLength
        ? Verdict.UNKNOWN
        : checkAgainstLog(entry, log);
  }

  private Verdict checkAgainstLog(StoredEntry entry, TagLog log) {
    for (String tag : entry.tags()) {
      String label = BarrierCache.labelOf(tag);
      if (!barriers.hasTimestamp(label) && log.mayContain(label)) {
        return Verdict.MARKER_LOST;
      }
    }
    return Verdict.VALID;
  }

  /** Checks an entry's marker versions, asking the primary if necessary. Never reports UNKNOWN. */
  void checkOrAskPrimary(StoredEntry entry, StoreCallback<Verdict> then) {
    Verdict verdict = checkCachedVersions(entry);
    if (verdict != Verdict.UNKNOWN) {
      then.accept(verdict, null);
    } else if (entry.markerVersions().isEmpty()) {
      long sentNanos = env.nanoTime();
      barriers.commands.readLog(
          0,
          (log, error) -> {
            if (log != null) {
              fullTagLog = log;
              observe(BarrierCache.CACHE_LABEL, log.version(), log.length(), sentNanos);
            }
            then.accept(log == null ? null : checkAgainstLog(entry, log), error);
          });
    } else {
      barriers.commands.read(
          BarrierCache.labelsOf(entry.tags()),
          (replies, error) ->
              then.accept(replies == null ? null : compareVersions(entry, replies), error));
    }
  }

  private static Verdict compareVersions(
      StoredEntry entry, Map<String, MarkerCommands.Reply> replies) {
    List<String> labels = BarrierCache.labelsOf(entry.tags());
    for (int i = 0; i < labels.size(); i++) {
      Marker marker = requireNonNull(replies.get(labels.get(i))).marker();
      if (marker.version() != entry.markerVersions().get(i)) {
        return marker.barrierMillis() == 0 ? Verdict.MARKER_LOST : Verdict.OUTDATED;
      }
    }
    return Verdict.VALID;
  }
}
