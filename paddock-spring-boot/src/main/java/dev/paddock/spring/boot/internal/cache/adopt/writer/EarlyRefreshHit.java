/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A hit to refresh early. Its caller gets {@code value} if the refresh has nothing to store. */
public record EarlyRefreshHit(
    ReadObserver.Reply reply, @Nullable Object value, Supplier<@Nullable Duration> timeToLive) {

  /** Counts a hit, and returns whether its caller should refresh the value. */
  public static boolean shouldRefreshAfterHit(
      ReadObserver.Reply reply, @Nullable Object method, boolean inTransaction) {
    EarlyRefresher refreshes = reply.writerKey().earlyRefresher();
    return refreshes != null
        && reply.outcome() == ReadObserver.ReadOutcome.SUCCEEDED
        && reply.value() != null
        && refreshes.isDue(reply.writerKey().key(), method, inTransaction);
  }

  AppKey.Hit<Object> toHit() {
    return new AppKey.Hit<>(value, requireNonNull(reply.value()), timeToLive.get());
  }
}
