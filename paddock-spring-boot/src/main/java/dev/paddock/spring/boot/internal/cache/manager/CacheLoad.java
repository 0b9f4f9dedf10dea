/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.LoadContext;
import dev.paddock.LoadFailedException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.NullValue;

/**
 * One caller's load through an {@link OwnCache}. The engine gets a copy of the result, so the
 * caller may change the original.
 */
final class CacheLoad {
  private final Function<Object, @Nullable Object> snapshot;
  private final Function<@Nullable Object, @Nullable Duration> timeToLive;
  private final Supplier<@Nullable ChangeCheck> changeCheckFactory;
  private volatile @Nullable Object originalResult;
  private volatile @Nullable Object resultForEngine;

  CacheLoad(
      Function<Object, @Nullable Object> snapshot,
      Function<@Nullable Object, @Nullable Duration> timeToLive,
      Supplier<@Nullable ChangeCheck> changeCheckFactory) {
    this.changeCheckFactory = changeCheckFactory;
    this.snapshot = snapshot;
    this.timeToLive = timeToLive;
  }

  /**
   * Returns a copy of the loader's result for the engine to store. If the result can't be copied or
   * may predate a change of the key, this method skips caching and returns {@code this} as a
   * placeholder. {@link #originalOrCopy} later replaces the placeholder with the result.
   */
  @Nullable Object copyForStorage(@Nullable Object value, LoadContext<Object, Object> context) {
    if (value instanceof VetoedResult) {
      context.skipCaching();
      return value;
    }
    ChangeCheck check = changeCheckFactory.get();
    if (check != null && !check.isCurrent().join()) {
      context.skipCaching();
      originalResult = value;
      resultForEngine = this;
      return this;
    }
    Duration ttl = timeToLive.apply(value);
    if (ttl != null) {
      context.timeToLive(ttl);
    }
    if (value == null) {
      return null;
    }
    Object copy = snapshot.apply(value);
    if (copy == null) {
      context.skipCaching();
      copy = this;
    }
    originalResult = value;
    resultForEngine = copy;
    return copy;
  }

  /** Returns the loader's own result if this caller loaded the answer, and otherwise a copy. */
  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  @Nullable Object originalOrCopy(@Nullable Object answer, UnaryOperator<@Nullable Object> copy) {
    return answer != null && answer == resultForEngine ? originalResult : copy.apply(answer);
  }

  static @Nullable Object withoutNullMarker(@Nullable Object value) {
    return value instanceof NullValue ? null : value;
  }

  static Throwable causeOf(LoadFailedException e) {
    Throwable cause = e.getCause();
    return cause == null ? e : FutureErrors.unwrap(cause);
  }
}
