/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.paddock.CacheEvent;
import dev.paddock.StoreException;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.MarkerStore.Marker;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Caches the invalidation timestamps (barriers) of one cache and of its tags. */
public final class BarrierCache {
  /*
   * A barrier is a time on the store's clock, and only moves forward. A value is outdated if its
   * load began at or before one of its barriers.
   *
   * A cached barrier is as old as the read that fetched it, counted from when that was sent. With a
   * tagLag of 0, a call needs a read that was sent after the call began. Otherwise the read may be
   * up to tagLag old. It is repeated in the background after half that time, so that calls to a
   * busy cache never wait for it. Only one batch of reads is in flight, and calls that arrive
   * meanwhile share the next.
   *
   * Pub/sub notifications advance a cached barrier immediately, but do not count as reads. A lost
   * notification therefore delays an invalidation by tagLag at most.
   *
   * Barriers are set tagSkew into the future, which would also outdate loads that begin just after
   * an invalidation. But a load that begins after this process has seen a barrier is certainly
   * newer, so its start time is moved past that barrier. The load must begin at least
   * CLOCK_TICK_WAIT_NANOS later, or a second invalidation could get the same timestamp and miss it.
   * invalidateTag waits that long, so its caller's next load counts as newer.
   */
  public enum Verdict {
    VALID,
    OUTDATED,
    /** The store has lost an invalidation timestamp, or cannot prove that it has lost none. */
    MARKER_LOST,
    UNKNOWN
  }

  /** The label of the cache-wide invalidation timestamp, which a clear advances. */
  public static final String CACHE_LABEL = "a";

  static final int MAX_CACHED_TAGS = 100_000;
  private static final String TAG_LABEL_PREFIX = "t";

  /**
   * A load counts as newer than an invalidation if it begins this long after the process saw the
   * invalidation. The delay is just over two ticks of the store's millisecond clock.
   */
  public static final long CLOCK_TICK_WAIT_NANOS = 2_100_000L;

  /** An age that exceeds any {@code tagLag}. */
  private static final long LONG_AGO_NANOS = Long.MAX_VALUE / 2;

  private static final long MIN_RETENTION_MILLIS = 24L * 3600 * 1000;

  /**
   * How long the timestamp of a clear is kept: as long as any value can live. If the timestamp
   * expired, cleared values without {@link MarkerVersions} would become valid again.
   */
  private static final long CLEAR_MARKER_TTL_MILLIS = 3650 * MIN_RETENTION_MILLIS;

  /**
   * The locally known invalidation timestamp of a tag or the cache.
   *
   * @param invalidatedAtMillis the time on the store's clock; 0 if no invalidation is known
   * @param readSentNanos when the latest read of the timestamp was sent
   * @param loadsValidFromNanos the local time from which new loads count as valid
   */
  private record KnownTimestamp(
      long invalidatedAtMillis, long readSentNanos, long loadsValidFromNanos) {}

  private static final class CachedBarrier {
    final AtomicReference<@Nullable KnownTimestamp> timestamp = new AtomicReference<>();
    volatile long lastInvalidationNumber;

    /**
     * Whether the store had an invalidation timestamp at the last check. The {@code timestamp}
     * field cannot show this, because it keeps its value after the store has lost the record.
     */
    volatile boolean presentInStore;
  }

  private static final class ReadBatch {
    final Set<String> labels = new LinkedHashSet<>();
    final List<Consumer<@Nullable StoreException>> callbacks = new ArrayList<>();
  }

  final MarkerCommands commands;
  final MarkerVersions versions;
  private final AtomicLong startedInvalidations = new AtomicLong();
  private final Environment env;
  private final StoreGateway gateway;
  private final EventDispatcher<CacheEvent> events;
  private final String cacheName;
  private final byte[] keyPrefix;
  private final long tagLagNanos;
  private final long tagSkewMillis;
  private final long retentionMillis;
  private final Cache<String, CachedBarrier> byLabel =
      Caffeine.newBuilder().maximumSize(MAX_CACHED_TAGS).executor(Runnable::run).build();
  private final CachedBarrier cacheBarrier = new CachedBarrier();
  private volatile long notificationGapAtNanos;

  private final Object lock = new Object();
  private boolean readInFlight; // guarded by lock
  private ReadBatch nextBatch = new ReadBatch(); // guarded by lock

  /** Creates an instance. {@code lifeMillis} is the cache's default TTL plus its stale window. */
  public BarrierCache(
      EngineContext engine,
      String cacheName,
      byte[] keyPrefix,
      long tagLagNanos,
      long tagSkewMillis,
      long lifeMillis) {
    this.env = engine.env();
    this.gateway = engine.gateway();
    this.events = engine.events();
    this.cacheName = cacheName;
    this.keyPrefix = keyPrefix;
    this.notificationGapAtNanos = env.nanoTime() - LONG_AGO_NANOS;
    this.tagLagNanos = tagLagNanos;
    this.tagSkewMillis = tagSkewMillis;
    this.retentionMillis = Math.max(MIN_RETENTION_MILLIS, 2 * lifeMillis);
    this.commands = new MarkerCommands(gateway, cacheName, keyPrefix, this);
    this.versions = new MarkerVersions(env, this);
  }

  public static String labelOf(String tag) {
    return TAG_LABEL_PREFIX + tag;
  }

  /** Returns the labels of a value's invalidation timestamps: the cache's, then each tag's. */
  static List<String> labelsOf(List<String> tags) {
    List<String> labels = new ArrayList<>(tags.size() + 1);
    labels.add(CACHE_LABEL);
    for (String tag : tags) {
      labels.add(labelOf(tag));
    }
    return labels;
  }

  public StoreKey keyOf(String label) {
    return BarrierRequest.keyOf(keyPrefix, label.equals(CACHE_LABEL) ? null : label.substring(1));
  }

  public BarrierRequest request(String label) {
    // Keep the invalidation record longer than any value it affects, even one still being loaded.
    return request(
        label,
        Math.max(2 * retentionMillis, label.equals(CACHE_LABEL) ? CLEAR_MARKER_TTL_MILLIS : 0));
  }

  BarrierRequest request(String label, long ttlMillis) {
    return new BarrierRequest(keyOf(label), keyPrefix, label, tagSkewMillis, ttlMillis);
  }

  /** Invalidates a tag or the cache, and reports the new timestamp. */
  public void invalidate(String label, StoreCallback<Long> then) {
    BarrierRequest request = request(label);
    getOrAddBarrier(label).lastInvalidationNumber = startedInvalidations.incrementAndGet();
    if (label.equals(CACHE_LABEL)) {
      sendInvalidation(request, then);
      return;
    }
    commands.appendToTagLog(
        request,
        (logged, error) -> {
          if (logged == null) {
            then.accept(null, error);
          } else {
            sendInvalidation(request, then);
          }
        });
  }

  private void sendInvalidation(BarrierRequest request, StoreCallback<Long> then) {
    long sentNanos = env.nanoTime();
    gateway.call(
        cacheName,
        "RAISE",
        request.key(),
        () -> gateway.store().raiseBarrier(request),
        (@Nullable Long millis, @Nullable StoreException error) -> {
          versions.forget(request.label());
          if (millis != null) {
            cacheTimestamp(request.label(), millis, sentNanos);
          }
          then.accept(millis, error);
        });
  }

  long invalidationCount() {
    return startedInvalidations.get();
  }

  boolean wasInvalidatedSince(String label, long count) {
    return getOrAddBarrier(label).lastInvalidationNumber > count;
  }

  boolean hasTimestamp(String label) {
    return getOrAddBarrier(label).presentInStore;
  }

  /** Returns how old a {@link Marker}'s invalidation was when the store replied. */
  long ageMillis(Marker marker) {
    return marker.nowMillis() + tagSkewMillis - marker.barrierMillis();
  }

  /** Caches a {@link Marker} read from the primary, without postponing the periodic reread. */
  void cacheMarker(String label, Marker marker, long sentNanos) {
    versions.observe(label, marker.version(), marker.logLength(), sentNanos);
    cacheTimestamp(label, marker.barrierMillis(), sentNanos - LONG_AGO_NANOS);
  }

  private CachedBarrier getOrAddBarrier(String label) {
    return label.equals(CACHE_LABEL) ? cacheBarrier : byLabel.get(label, _ -> new CachedBarrier());
  }

  /**
   * Checks an entry against the cached invalidation timestamps. Returns {@code UNKNOWN} if those
   * timestamps were read too long ago for a call that began at {@code callNanos}.
   */
  public Verdict checkTimestamps(StoredEntry entry, long callNanos) {
    return checkTimestamps(entry.tags(), entry.loadStartMillis(), callNanos);
  }

  private Verdict checkTimestamps(List<String> tags, long loadStartMillis, long callNanos) {
    if (tags.equals(StoredEntry.UNREADABLE_TAGS)) {
      return Verdict.OUTDATED;
    }
    long now = env.nanoTime();
    // Trust cached invalidation times that were read within tagLag, or after the call began.
    long notBefore =
        tagLagNanos == 0 || callNanos - (now - tagLagNanos) < 0 ? callNanos : now - tagLagNanos;
    boolean unknown = false;
    boolean aging = false;
    for (int i = -1; i < tags.size(); i++) {
      KnownTimestamp state =
          (i < 0 ? cacheBarrier : getOrAddBarrier(labelOf(tags.get(i)))).timestamp.get();
      if (state != null && loadStartMillis <= state.invalidatedAtMillis) {
        return Verdict.OUTDATED;
      }
      // A read sent at exactly notBefore is too old, because it may have preceded the call.
      if (state == null
          || state.readSentNanos - notBefore <= 0
          || state.readSentNanos - notificationGapAtNanos < 0) {
        unknown = true;
      } else {
        aging |= tagLagNanos > 0 && now - state.readSentNanos > tagLagNanos / 2;
      }
    }
    if (unknown) {
      return Verdict.UNKNOWN;
    }
    if (aging) {
      refreshInBackground(tags);
    }
    return Verdict.VALID;
  }

  private void refreshInBackground(List<String> tags) {
    synchronized (lock) {
      if (readInFlight) {
        return;
      }
    }
    fetchTimestamps(tags, _ -> {});
  }

  /** Returns whether callers that arrived during a load may share its value. */
  public boolean mayShareLoadedValue(List<String> tags, long loadStartMillis) {
    return tagLagNanos > 0
        && checkTimestamps(tags, loadStartMillis, env.nanoTime()) == Verdict.VALID;
  }

  /** Returns whether an entry is known to be invalidated, or has unreadable tags. */
  public boolean isOutdated(StoredEntry entry) {
    if (entry.tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      return true;
    }
    for (int i = -1; i < entry.tags().size(); i++) {
      KnownTimestamp timestamp =
          (i < 0 ? cacheBarrier : getOrAddBarrier(labelOf(entry.tags().get(i)))).timestamp.get();
      if (timestamp != null && entry.loadStartMillis() <= timestamp.invalidatedAtMillis) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the start time to store for a load, moved past every invalidation timestamp that was
   * known when the load began.
   *
   * @param earliestMillis a lower bound for the start on the store's clock
   * @param nanos the start on the local clock
   */
  public long adjustedLoadStart(List<String> tags, long earliestMillis, long nanos) {
    long start = earliestMillis;
    for (int i = -1; i < tags.size(); i++) {
      KnownTimestamp timestamp =
          (i < 0 ? cacheBarrier : getOrAddBarrier(labelOf(tags.get(i)))).timestamp.get();
      if (timestamp != null && timestamp.loadsValidFromNanos - nanos <= 0) {
        start = Math.max(start, timestamp.invalidatedAtMillis + 1);
      }
    }
    return start;
  }

  /** Reads the timestamps of the tags and the cache. The callback gets the failure, or null. */
  public void fetchTimestamps(List<String> tags, Consumer<@Nullable StoreException> then) {
    ReadBatch now = null;
    synchronized (lock) {
      nextBatch.labels.add(CACHE_LABEL);
      tags.forEach(tag -> nextBatch.labels.add(labelOf(tag)));
      nextBatch.callbacks.add(then);
      if (!readInFlight) {
        readInFlight = true;
        now = nextBatch;
        nextBatch = new ReadBatch();
      }
    }
    if (now != null) {
      send(now);
    }
  }

  private void send(ReadBatch batch) {
    List<String> labels = List.copyOf(batch.labels);
    List<StoreKey> keys = labels.stream().map(this::keyOf).toList();
    long sentNanos = env.nanoTime();
    AtomicInteger left = new AtomicInteger(keys.size());
    AtomicReference<@Nullable StoreException> failure = new AtomicReference<>();
    Function<StoreKey, CompletionStage<ReadReply>> replies = gateway.readAll(keys);
    for (int i = 0; i < keys.size(); i++) {
      String label = labels.get(i);
      StoreKey key = keys.get(i);

      gateway.callIfAvailable(
          cacheName,
          "MGET",
          key,
          () -> replies.apply(key),
          (@Nullable ReadReply reply, @Nullable StoreException error) -> {
            switch (reply) {
              case ReadReply.Found found -> {
                StoredEntry marker = found.entry();
                versions.observe(label, MarkerStore.versionOf(marker), marker.seq(), sentNanos);
                cacheTimestamp(label, marker.loadStartMillis(), sentNanos);
              }
              case ReadReply.Missing _ -> {
                versions.observe(label, MarkerStore.NO_VERSION, 0, sentNanos);
                cacheTimestamp(label, 0, sentNanos);
              }
              case ReadReply.Unreadable unreadable -> {
                repairMarker(
                    label, key, unreadable.reason(), failure, () -> onReply(batch, left, failure));
                return;
              }
              case null, default ->
                  failure.compareAndSet(
                      null, error != null ? error : StoreFailures.noEffect("no barrier"));
            }
            onReply(batch, left, failure);
          },
          null);
    }
  }

  /**
   * Overwrites an unreadable invalidation record with a new invalidation, because the unreadable
   * data may have replaced a real invalidation.
   */
  private void repairMarker(
      String label,
      StoreKey key,
      String reason,
      AtomicReference<@Nullable StoreException> failure,
      Runnable then) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.Unreadable(cacheName, key.toString(), reason));
    }
    sendInvalidation(
        request(label),
        (@Nullable Long millis, @Nullable StoreException error) -> {
          if (millis == null) {
            failure.compareAndSet(
                null, error != null ? error : StoreFailures.noEffect("no barrier"));
          }
          then.run();
        });
  }

  private void onReply(
      ReadBatch batch, AtomicInteger left, AtomicReference<@Nullable StoreException> failure) {
    if (left.decrementAndGet() > 0) {
      return;
    }
    ReadBatch following = null;
    synchronized (lock) {
      if (nextBatch.callbacks.isEmpty()) {
        readInFlight = false;
      } else {
        following = nextBatch;
        nextBatch = new ReadBatch();
      }
    }
    // Send the next batch first, so that it does not wait for these callbacks.
    if (following != null) {
      send(following);
    }
    batch.callbacks.forEach(waiting -> waiting.accept(failure.get()));
  }

  private void cacheTimestamp(String label, long millis, long asOfNanos) {
    long now = env.nanoTime();
    CachedBarrier barrier = getOrAddBarrier(label);
    barrier.presentInStore = millis > 0;
    barrier.timestamp.updateAndGet(before -> {
      if (before == null) {
        return new KnownTimestamp(millis, asOfNanos, now + CLOCK_TICK_WAIT_NANOS);
      }
      boolean risen = millis > before.invalidatedAtMillis;
      return new KnownTimestamp(
          risen ? millis : before.invalidatedAtMillis,
          before.readSentNanos - asOfNanos > 0 ? before.readSentNanos : asOfNanos,
          risen ? now + CLOCK_TICK_WAIT_NANOS : before.loadsValidFromNanos);
    });
  }

  /** Applies an invalidation notification. Tags that this process has not cached are ignored. */
  public void onInvalidationNotified(String label, long millis) {
    CachedBarrier barrier = label.equals(CACHE_LABEL) ? cacheBarrier : byLabel.getIfPresent(label);
    if (barrier == null) {
      return;
    }
    KnownTimestamp last = barrier.timestamp.get();
    if (last == null || millis > last.invalidatedAtMillis) {
      versions.forget(label);
      barrier.presentInStore = true;
    }
    long now = env.nanoTime();
    barrier.timestamp.updateAndGet(before ->
        before == null
            ? new KnownTimestamp(millis, now - LONG_AGO_NANOS, now + CLOCK_TICK_WAIT_NANOS)
            : millis <= before.invalidatedAtMillis
                ? before
                : new KnownTimestamp(millis, before.readSentNanos, now + CLOCK_TICK_WAIT_NANOS));
  }

  /** Forces a reread of all invalidation timestamps, since notifications may have been missed. */
  void onNotificationsMissed() {
    notificationGapAtNanos = env.nanoTime();
  }
}
