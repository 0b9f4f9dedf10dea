/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.Checks;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

public final class EntryFactory {
  /** How long a value is fresh (soft) and how long the store keeps it (hard), after jitter. */
  public record Ttl(long softMillis, long hardMillis) {}

  /** When a value was loaded, by the store's clock and by ours, and under which lease. */
  public record LoadMetadata(
      long startMillis, long startNanos, long durationNanos, long epoch, long seq) {}

  /**
   * A TTL that expires immediately. A load removes the stored value by storing a "not found" entry
   * with this TTL, so that the usual lease checks apply.
   */
  public static final Ttl EXPIRE_NOW = new Ttl(0, 1);

  private final EngineContext engine;
  private final CacheConfiguration<?, ?> config;
  private final int schemaVersion;
  private final @Nullable BarrierCache barriers;
  private final KeySpace space;

  public EntryFactory(
      EngineContext engine,
      CacheConfiguration<?, ?> config,
      int schemaVersion,
      @Nullable BarrierCache barriers,
      KeySpace space) {
    this.engine = engine;
    this.config = config;
    this.schemaVersion = schemaVersion;
    this.barriers = barriers;
    this.space = space;
  }

  /** Computes a TTL with jitter. A null duration selects the cache's setting. */
  public Ttl ttl(@Nullable Duration ownTtl, boolean negative, @Nullable Duration staleWindow) {
    Duration base =
        ownTtl != null ? ownTtl : negative ? config.negativeTimeToLive() : config.timeToLive();
    long soft = applyJitter(Checks.millisRoundedUp(base), config.jitter(), engine.randomDouble());
    Duration window = staleWindow == null ? EntryPolicy.staleRetention(config) : staleWindow;
    long hard = negative ? soft : soft + Checks.millisRoundedUp(window);
    return new Ttl(soft, hard);
  }

  /**
   * Shortens a TTL by a random fraction of at most {@code jitter}, which ranges from 0 to 0.5.
   * {@code random} must be uniform in [0, 1).
   */
  public static long applyJitter(long millis, double jitter, double random) {
    return Math.max(1, (long) ((double) millis * (1 - jitter * random)));
  }

  /**
   * Combines the tags of a loader and a call. If neither has tags, a reload keeps the replaced
   * entry's tags, so that invalidating them still affects the value.
   *
   * @param inherit whether to keep the replaced entry's tags in any case
   */
  public List<String> mergeTags(
      List<String> loaderTags,
      List<String> callTags,
      @Nullable StoredEntry oldEntry,
      boolean inherit) {
    if (barriers == null) {
      return List.of();
    }
    Set<String> all = new LinkedHashSet<>(loaderTags);
    all.addAll(callTags);
    if (oldEntry != null
        && (inherit || all.isEmpty())
        && !oldEntry.tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      all.addAll(oldEntry.tags());
    }
    // If there are too many tags, drop inherited tags, starting with the first. The last inherited
    // tags matter more: they come from the options of the call that loaded the replaced entry.
    List<String> tags = new ArrayList<>(all);
    while (tags.size() > 2 * Checks.MAX_TAGS) {
      tags.remove(loaderTags.size() + callTags.size());
    }
    return List.copyOf(tags);
  }

  public StoredEntry create(
      StoreKey key, EntryCoder.Payload payload, Ttl ttl, List<String> tags, LoadMetadata metadata) {
    space.recordWrite(key);
    return new StoredEntry(
        payload.negative,
        payload.compressed,
        ttl.softMillis() == 0 ? 0 : engine.gateway().store().nowMillis(key) + ttl.softMillis(),
        barriers == null
            ? metadata.startMillis
            : barriers.adjustedLoadStart(tags, metadata.startMillis, metadata.startNanos),
        metadata.durationNanos / 1_000_000L,
        metadata.epoch,
        metadata.seq,
        schemaVersion,
        tags,
        payload.bytes);
  }

  /** Returns whether values record {@link MarkerVersions}, which must be read before each load. */
  public boolean usesMarkers() {
    return barriers != null;
  }

  /** Takes a {@link MarkerSnapshot} for a load's expected tags, creating any missing markers. */
  public void snapshotMarkers(Set<String> tags, StoreCallback<MarkerSnapshot> then) {
    snapshotMarkers(List.copyOf(tags), 0, false, then);
  }

  private void snapshotMarkers(
      List<String> tags, long ttlMillis, boolean put, StoreCallback<MarkerSnapshot> then) {
    BarrierCache barrierCache = Objects.requireNonNull(barriers);
    long usualMillis =
        config
            .timeToLive()
            .plus(EntryPolicy.staleRetention(config))
            .plus(config.maxLoadTime())
            .toMillis();
    long keepMillis = Math.max(usualMillis, ttlMillis) + MarkerSnapshot.TTL_MARGIN_MILLIS;
    barrierCache.commands.createOrExtend(
        BarrierCache.labelsOf(tags),
        keepMillis,
        put,
        (replies, error) ->
            then.accept(
                replies == null
                    ? null
                    : new MarkerSnapshot(engine.env(), barrierCache, keepMillis, replies),
                error));
  }

  /**
   * Creates the entry of a put, timestamped at the time of the call.
   *
   * @return a step to run just before the put is sent; it adds the {@link MarkerVersions}, which
   *     may take a round trip
   */
  public Consumer<StoreCallback<StoredEntry>> preparePut(
      StoreKey key, EntryCoder.Payload payload, Ttl ttl, List<String> tags) {
    long startMillis = engine.gateway().store().earliestMillis(key);
    long callNanos = engine.env().nanoTime();
    long count = barriers == null ? 0 : barriers.invalidationCount();
    StoredEntry entry =
        create(
            key,
            payload,
            ttl,
            tags,
            new LoadMetadata(startMillis, callNanos, 0, StoredEntry.NO_EPOCH, 0));
    if (!usesMarkers()) {
      return then -> then.accept(entry, null);
    }
    return then ->
        snapshotMarkers(
            tags,
            ttl.hardMillis(),
            true,
            (markers, error) ->
                then.accept(
                    markers == null ? null : markers.addVersionsToPut(entry, callNanos, count),
                    error));
  }
}
