/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Delays background puts until the outbox deliveries that could evict their values have ended. The
 * callers of the puts are not blocked. If the key is written again meanwhile, the delayed put is
 * discarded. Discarding costs only a miss, because the key is evicted whenever a put is delayed.
 */
final class DelayedPuts {
  private static final int MAX_DELAYED_PUTS = 10_000;

  private final Map<KeyRange, Object> latestPutTokens = new ConcurrentHashMap<>();

  void delayUntilDelivered(
      KeyRange key, OutboxDeliveries deliveries, Executor executor, Runnable put, Runnable undo) {
    if (latestPutTokens.size() >= MAX_DELAYED_PUTS) {
      return;
    }
    Object token = new Object();
    latestPutTokens.put(key, token);
    deliveries.runAfterDeliveries(
        () -> {
          if (!token.equals(latestPutTokens.get(key))) {
            return;
          }
          try {
            put.run();
          } finally {
            if (!latestPutTokens.remove(key, token)) {
              // Undo the put, because it may have overwritten a newer write of this key.
              undo.run();
            }
          }
        },
        executor);
  }

  /** Discards the delayed puts in a range. Call it before a write of that range begins. */
  void drop(KeyRange range) {
    if (!range.isPattern()) {
      latestPutTokens.remove(range);
    } else if (!latestPutTokens.isEmpty()) {
      latestPutTokens.keySet().removeIf(range.matcher());
    }
  }
}
