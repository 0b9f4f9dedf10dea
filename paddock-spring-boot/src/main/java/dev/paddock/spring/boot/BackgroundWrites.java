/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.BatchStrategy;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ReflectionUtils;

/**
 * Spring Data Redis 4 evicts in the background and discards the outcome. This makes the same calls
 * and returns their futures.
 */
record BackgroundWrites(Object delegate, Method remove, Method clear, Object batches) {
  static final String TYPE = AdoptedWriter.DEFAULT_WRITER + "$AsynchronousCacheWriterDelegate";

  /** Returns null for a writer that has no such delegate or does not write through it. */
  static @Nullable BackgroundWrites of(RedisCacheWriter writer) {
    Object delegate = Fields.read(writer, "asyncCacheWriter");
    Object batches = Fields.read(writer, "batchStrategy");
    if (delegate == null
        || batches == null
        || !Boolean.TRUE.equals(Fields.read(writer, "asynchronousWrites"))) {
      return null;
    }
    Class<?> type = delegate.getClass();
    Method remove = ReflectionUtils.findMethod(type, "remove", String.class, byte[].class);
    Method clear =
        ReflectionUtils.findMethod(type, "clear", String.class, byte[].class, BatchStrategy.class);
    return remove != null && clear != null && remove.trySetAccessible() && clear.trySetAccessible()
        ? new BackgroundWrites(delegate, remove, clear, batches)
        : null;
  }

  CompletableFuture<?> delete(String name, KeyRange range, CacheStatisticsCollector statistics) {
    Object reply =
        range.isPattern()
            ? ReflectionUtils.invokeMethod(clear, delegate, name, range.bytes(), batches)
            : ReflectionUtils.invokeMethod(remove, delegate, name, range.bytes());
    return ((CompletableFuture<?>) requireNonNull(reply))
        .thenAccept(
            count ->
                statistics.incDeletesBy(name, count instanceof Long keys ? keys.intValue() : 1));
  }
}
