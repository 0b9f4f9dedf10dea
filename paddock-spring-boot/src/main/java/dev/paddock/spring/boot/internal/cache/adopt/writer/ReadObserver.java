/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.context.ScopedThreadLocal;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.CacheStatisticsCollector;

/**
 * Observes one cache lookup as it reaches the cache writer, after the application's decorators and
 * key prefixes have been applied. It can also answer with bytes from another caller's load.
 */
public final class ReadObserver {
  private static final ScopedThreadLocal<ReadObserver> CURRENT = new ScopedThreadLocal<>();

  public enum ReadOutcome {
    SUCCEEDED,

    /** Redis has not confirmed this process's write of the key, so the value counts as a miss. */
    MAYBE_OUTDATED,

    FAILED
  }

  /**
   * The outcome of one read from Redis. The failures of a custom writer are not recorded.
   *
   * @param stale what Redis still holds after the key's TTL, in which case the value is null
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Reply(
      WriterKey writerKey,
      byte @Nullable [] value,
      ReadOutcome outcome,
      @Nullable StaleValue stale) {
    Reply(WriterKey writerKey, byte @Nullable [] value, ReadOutcome outcome) {
      this(writerKey, value, outcome, null);
    }

    /** Counts a read that has bypassed Spring's writer in that writer's statistics. */
    Reply counted() {
      String cache = writerKey.cache().name();
      CacheStatisticsCollector statistics = writerKey.writer().statistics();
      statistics.incGets(cache);
      if (value == null) {
        statistics.incMisses(cache);
      } else {
        statistics.incHits(cache);
      }
      return this;
    }

    /** Returns the value, or null if it may be outdated. */
    byte @Nullable [] trustedValue() {
      return outcome == ReadOutcome.SUCCEEDED ? value : null;
    }

    /**
     * If this read failed, tells the circuit breaker that the caller ignored the error and is
     * loading the value. The breaker then knows that it can safely make later reads fail fast.
     */
    public void reportIgnoredErrorIfAny() {
      ReadCircuitBreaker circuit =
          outcome == ReadOutcome.FAILED ? writerKey.circuitBreaker() : null;
      if (circuit != null) {
        circuit.onReadErrorIgnored();
      }
    }

    AppKey.SharingScope sharingScope() {
      return switch (outcome) {
        case SUCCEEDED -> AppKey.SharingScope.FLEET;
        case MAYBE_OUTDATED -> AppKey.SharingScope.PROCESS;
        case FAILED -> AppKey.SharingScope.PROCESS_IN_OUTAGE;
      };
    }

    /**
     * Returns whether callers can share a load after this read. With a custom writer, the read must
     * have SUCCEEDED, because each waiter has to read the loaded value from Redis.
     */
    public boolean allowsSharedLoad() {
      return outcome == ReadOutcome.SUCCEEDED || writerKey.writer().allowsDirectAccess();
    }

    /**
     * Returns whether the loaded value may be put without a lease. After a MAYBE_OUTDATED read, it
     * may not. After a FAILED read, Paddock follows Spring, which puts only for non-sync methods.
     */
    boolean allowsPutWithoutLease(boolean sync) {
      return outcome == ReadOutcome.SUCCEEDED || (outcome == ReadOutcome.FAILED && !sync);
    }
  }

  private final Cache cache;
  private final Object key;
  private volatile @Nullable Reply reply;
  private final Thread callerThread = Thread.currentThread();
  private volatile @Nullable Thread replyThread;
  private int readCount;
  private volatile @Nullable AdoptedCache adoptedCache;
  private byte @Nullable [] valueToDecode;
  private @Nullable Reply syncLookupReply;
  private @Nullable Reply rejectedReply;
  private boolean hasValueFromOtherLoad;
  private boolean ignoresErrors;
  private boolean skipsRedis;
  private volatile byte @Nullable [] unprotectedKey;
  private volatile @Nullable ObserveModeStats observeStats;

  public ReadObserver(Cache cache, Object key) {
    this.cache = cache;
    this.key = key;
  }

  static @Nullable ReadObserver current() {
    return CURRENT.get();
  }

  public <T extends @Nullable Object> T observe(Supplier<T> lookup) {
    return CURRENT.callWith(this, lookup);
  }

  /**
   * Returns an observer for repeating this lookup. The writer then returns {@code value} for the
   * missed key without reading Redis, and the application's cache deserializes the value as a hit.
   */
  public ReadObserver copyForDecoding(byte[] value) {
    ReadObserver again = new ReadObserver(cache, key);
    again.valueToDecode = value;
    again.readCount = readCount;
    again.reply = reply;
    return again;
  }

  /**
   * If this observer came from {@link #copyForDecoding}, returns its bytes for the missed key.
   * Otherwise counts the read. A null result means that the caller must read Redis.
   */
  byte @Nullable [] valueToDecodeOrCountRead(byte[] key) {
    if (valueToDecode == null) {
      readCount++;
      return null;
    }
    // A computed key prefix may differ on this thread, so the key may not match the original one.
    // If the original lookup read only one key, skip the comparison.
    return readCount == 1 || Arrays.equals(key, requireNonNull(reply).writerKey().key())
        ? valueToDecode
        : null;
  }

  /**
   * Declares that the caller loads the value if the read fails.
   *
   * @param skipRedis makes the read count as failed without sending it, as after an earlier failure
   */
  public void ignoreErrors(boolean skipRedis) {
    ignoresErrors = true;
    skipsRedis = skipRedis;
  }

  boolean ignoresErrors() {
    return ignoresErrors;
  }

  boolean skipsRedis() {
    return skipsRedis;
  }

  void onReply(Reply newReply) {
    if (valueToDecode == null) {
      replyThread = Thread.currentThread();
      reply = newReply;
    }
  }

  /** Saves the first hit or failure of a {@code sync} lookup for {@link #rejectSyncReply}. */
  void recordSyncReply(Reply newReply) {
    syncLookupReply = syncLookupReply == null ? newReply : syncLookupReply;
  }

  /**
   * Turns the reply that {@link #recordSyncReply} saved into a miss, after a read or
   * deserialization error. When the lookup is repeated, it loads the value without reading Redis
   * again. Returns false if no reply was saved.
   */
  public boolean rejectSyncReply() {
    rejectedReply = syncLookupReply;
    return rejectedReply != null;
  }

  void onValueFromOtherLoad() {
    hasValueFromOtherLoad = true;
  }

  public boolean hasValueFromOtherLoad() {
    return hasValueFromOtherLoad;
  }

  @Nullable Reply takeRejectedReply(byte[] key) {
    Reply first = rejectedReply;
    if (first == null || !Arrays.equals(first.writerKey().key(), key)) {
      return null;
    }
    rejectedReply = null;
    return first;
  }

  /** Returns whether the current thread is the Redis client thread that delivered the reply. */
  public boolean isOnRedisThread() {
    return Thread.currentThread().equals(replyThread) && !callerThread.equals(replyThread);
  }

  /**
   * Returns whether this is a repeat, after {@link #copyForDecoding} or {@link #rejectSyncReply}.
   */
  boolean isRepeatedLookup() {
    return valueToDecode != null || rejectedReply != null;
  }

  void onUnprotectedRead(byte[] key, @Nullable ObserveModeStats stats) {
    unprotectedKey = key;
    observeStats = stats;
  }

  public boolean isUnprotected() {
    return unprotectedKey != null;
  }

  boolean hasReadUnprotected(byte[] key) {
    return Arrays.equals(unprotectedKey, key);
  }

  /** Returns the observe-mode counters to which the caller reports its load, or null if none. */
  public @Nullable ObserveModeStats observeStats() {
    return observeStats;
  }

  void onCacheAccess(AdoptedCache cache) {
    adoptedCache = cache;
  }

  public @Nullable Protector protectorIfLoadLimited() {
    AdoptedCache cache = adoptedCache;
    return cache != null && cache.protector().configuration().loadLimit() != null
        ? cache.protector()
        : null;
  }

  public boolean mayRefreshEarly() {
    AdoptedCache cache = adoptedCache;
    return cache != null && cache.protector().earlyRefresher() != null;
  }

  public boolean reachedWriter() {
    return readCount > 0;
  }

  public @Nullable Reply reply() {
    return reply;
  }
}
