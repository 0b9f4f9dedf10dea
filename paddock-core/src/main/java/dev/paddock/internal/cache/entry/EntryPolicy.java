/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.CallOptions;
import dev.paddock.internal.Checks;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.PendingInvalidations;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides whether a stored entry is usable: by schema version, tag invalidations and age. */
public final class EntryPolicy<V> {
  private final FillStore store;
  private final EntryCoder<V> coder;
  private final @Nullable BarrierCache barriers;
  private final PendingInvalidations pending;
  private final long staleWindowMillis;
  private final long staleRetentionMillis;

  public EntryPolicy(
      FillStore store,
      CacheConfiguration<?, V> config,
      EntryCoder<V> coder,
      @Nullable BarrierCache barriers,
      PendingInvalidations pending) {
    this.pending = pending;
    this.store = store;
    this.coder = coder;
    this.barriers = barriers;
    this.staleWindowMillis =
        config.softLoadTimeout() == null ? Checks.millisRoundedUp(config.serveStaleFor()) : 0;
    this.staleRetentionMillis = Checks.millisRoundedUp(staleRetention(config));
  }

  public PendingInvalidations pending() {
    return pending;
  }

  /** Returns how long a cache keeps values past their TTL. */
  public static Duration staleRetention(CacheConfiguration<?, ?> config) {
    return config.serveStaleFor().compareTo(config.failSafeFor()) >= 0
        ? config.serveStaleFor()
        : config.failSafeFor();
  }

  public @Nullable String schemaMismatch(StoredEntry entry) {
    return entry.schemaVersion() == coder.schemaVersion()
        ? null
        : "it has schema version "
            + entry.schemaVersion()
            + ", this process uses "
            + coder.schemaVersion();
  }

  /**
   * Checks whether an entry's tags or its whole cache were invalidated. If the cache has no tags,
   * checks instead whether the entry may be older than a failed invalidation of its key that was
   * dropped because the replay queue was full.
   *
   * @param sinceNanos when the call began
   * @param checked whether this call has already validated the entry. If true, only a known
   *     invalidation rejects the entry
   */
  public BarrierCache.Verdict verdict(
      StoreKey key, StoredEntry entry, long sinceNanos, boolean checked) {
    if (barriers == null) {
      return pending.dropped().mayBeOutdated(key, entry, sinceNanos)
          ? BarrierCache.Verdict.OUTDATED
          : BarrierCache.Verdict.VALID;
    }
    if (pending.isAnyTagQueued(entry.tags())) {
      return BarrierCache.Verdict.UNKNOWN;
    }
    if (checked) {
      return barriers.isOutdated(entry)
          ? BarrierCache.Verdict.OUTDATED
          : BarrierCache.Verdict.VALID;
    }
    BarrierCache.Verdict verdict = barriers.checkTimestamps(entry, sinceNanos);
    return verdict == BarrierCache.Verdict.VALID
        ? barriers.versions.checkCachedVersions(entry)
        : verdict;
  }

  /** Asks the store whether an entry was invalidated, after {@link #verdict} returned UNKNOWN. */
  public void fetchVerdict(
      StoredEntry entry, long sinceNanos, StoreCallback<BarrierCache.Verdict> then) {
    pending.replayTags(
        entry.tags(),
        error -> {
          if (error == null) {
            readMarkers(entry, sinceNanos, then);
          } else {
            then.accept(null, error);
          }
        });
  }

  private void readMarkers(
      StoredEntry entry, long sinceNanos, StoreCallback<BarrierCache.Verdict> then) {
    BarrierCache barrierCache = requireNonNull(barriers);
    if (barrierCache.checkTimestamps(entry, sinceNanos) == BarrierCache.Verdict.VALID) {
      barrierCache.versions.checkOrAskPrimary(entry, then);
      return;
    }
    barrierCache.fetchTimestamps(
        entry.tags(),
        error -> {
          if (error != null) {
            then.accept(null, error);
          } else if (barrierCache.isOutdated(entry)) {
            then.accept(BarrierCache.Verdict.OUTDATED, null);
          } else {
            barrierCache.versions.checkOrAskPrimary(entry, then);
          }
        });
  }

  /** Returns whether an entry has the right schema version and is known not to be invalidated. */
  public boolean isValid(StoreKey key, StoredEntry entry, long sinceNanos, boolean checked) {
    return schemaMismatch(entry) == null
        && verdict(key, entry, sinceNanos, checked) == BarrierCache.Verdict.VALID;
  }

  public boolean isFresh(StoreKey key, StoredEntry entry) {
    return store.nowMillis(key) < entry.softExpiryMillis();
  }

  /** Returns whether a call with these options may be served the entry while it is refreshed. */
  public boolean inStaleWindow(StoreKey key, StoredEntry entry, CallOptions<?, V> options) {
    return inWindow(key, entry, options, staleWindowMillis);
  }

  /** Returns whether an entry is recent enough to be served when its load fails or times out. */
  public boolean inFailSafeWindow(StoreKey key, StoredEntry entry, CallOptions<?, V> options) {
    return inWindow(key, entry, options, staleRetentionMillis);
  }

  private boolean inWindow(
      StoreKey key, StoredEntry entry, CallOptions<?, V> options, long millis) {
    return options.isStaleAllowed()
        && millis > 0
        && !entry.negative()
        && store.nowMillis(key) < entry.softExpiryMillis() + millis;
  }

  /** Decodes the stale value for a loader's context, or returns null if it is unusable. */
  public @Nullable V decodeStale(StoreKey key, long sinceNanos, StoredEntry entry) {
    if (entry.negative()
        || !isValid(key, entry, sinceNanos, true)
        || (barriers != null
            && barriers.versions.checkCachedVersions(entry) != BarrierCache.Verdict.VALID)) {
      return null;
    }
    try {
      return coder.decode(entry);
    } catch (RuntimeException e) {
      // Ignore the failure, because the load is about to replace this value.
      return null;
    }
  }

  /**
   * Returns whether callers that arrived during a load may share its value. Returns false if the
   * value's tags or the whole cache may have been invalidated since the load began.
   */
  public boolean mayShareLoadedValue(
      @Nullable MarkerSnapshot markers, List<String> tags, long loadStartMillis) {
    if (barriers == null) {
      return true;
    }
    return !pending.isAnyTagQueued(tags)
        && (markers != null
            ? markers.mayShareLoadedValue(tags, loadStartMillis)
            : barriers.mayShareLoadedValue(tags, loadStartMillis));
  }
}
