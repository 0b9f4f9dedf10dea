/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.CallOptions;
import dev.paddock.internal.cache.PutCommitter;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.core.task.TaskDecorator;

/**
 * The engine's cache and the Spring-specific settings that the parts of an {@link OwnCache} share.
 *
 * @param keyPrefixer pairs a key with the key prefix that is computed for the calling thread
 * @param prefixTag the tag on values with that prefix, or null if a clear covers all values
 * @param prefixGuard null unless the prefix is computed and loads may leave the caller's thread
 * @param decorator returns the application's decorator if loads may leave the caller's thread
 * @param computedTtlSettings the source of each entry's TTL, if that is computed
 * @param cachingDisabled true if caching must stop, as the values may be another database's
 */
record OwnCacheState(
    String name,
    dev.paddock.Cache<Object, Object> cache,
    MultiTypeCodec codec,
    TransactionPolicy transactionPolicy,
    Supplier<CacheErrorHandler> errorHandler,
    CallOptions<Object, Object> options,
    UnaryOperator<Object> keyPrefixer,
    Supplier<@Nullable String> prefixTag,
    @Nullable PrefixGuard prefixGuard,
    Supplier<Optional<TaskDecorator>> decorator,
    @Nullable RedisCacheSettings computedTtlSettings,
    boolean transactionAware,
    PutCommitter<Object> putCommitter,
    Supplier<OutboxRecorder> outboxSupplier,
    BooleanSupplier cachingDisabled) {

  /**
   * Pairs a key with this thread's key prefix. This is also the place that checks whether caching
   * must be disabled, because every read passes through it.
   */
  Object bindPrefix(Object key) {
    disableCachingIfRequired();
    return keyPrefixer.apply(key);
  }

  void disableCachingIfRequired() {
    if (cachingDisabled.getAsBoolean()) {
      cache.setEnabled(false);
    }
  }

  boolean mayStoreLoad() {
    return !transactionAware || transactionPolicy.mayStoreLoad();
  }

  CacheLoad newLoad(Object key, Object boundKey) {
    return new CacheLoad(
        codec::snapshot,
        value -> timeToLive(key, value),
        () -> {
          outbox().onRollback(() -> invalidateInBackground(boundKey));
          return outbox().newLoadCheck(cache.name(), cache, boundKey);
        });
  }

  OutboxRecorder outbox() {
    return outboxSupplier.get();
  }

  /** Returns the computed TTL of an entry, or null if the cache's TTL applies. */
  @Nullable Duration timeToLive(Object key, @Nullable Object value) {
    Duration ttl = computedTtlSettings == null ? null : computedTtlSettings.timeToLive(key, value);
    return value == null
            && ttl != null
            && ttl.compareTo(cache.configuration().negativeTimeToLive()) > 0
        ? null
        : ttl;
  }

  @Nullable Object resultForCaller(CacheLoad load, @Nullable Object answer) {
    return load.originalOrCopy(answer, this::copyIfShared);
  }

  /** Copies a value that other callers may hold too, through a shared load or a near cache. */
  @Nullable Object copyIfShared(@Nullable Object value) {
    return value != null && (cache.configuration().nearMaximum() > 0 || codec.isSnapshot(value))
        ? codec.copy(value)
        : value;
  }

  void invalidateInBackground(Object boundKey) {
    var _ = cache.invalidateAsync(boundKey);
  }

  /** Returns the formatted key, because unequal keys such as 1 and 1L may name the same entry. */
  Object formattedKey(Object boundKey) {
    return ByteBuffer.wrap(cache.configuration().keyFormat().format(boundKey));
  }
}
