/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.spring.boot.internal.ThreadUtils;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Stops deliveries before the connection factories stop. Undelivered rows stay in the table. */
final class DeliveryGate {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

  private final Map<Object, CompletableFuture<?>> runningBatches = new ConcurrentHashMap<>();
  private volatile boolean stopped;

  CompletableFuture<Integer> runUnlessStopped(Supplier<CompletableFuture<Integer>> batch) {
    if (stopped) {
      return CompletableFuture.completedFuture(0);
    }
    CompletableFuture<Integer> confirmed = batch.get();
    Object id = new Object();
    runningBatches.put(id, confirmed);
    return confirmed.whenComplete((count, failure) -> runningBatches.remove(id));
  }

  boolean isStopped() {
    return stopped;
  }

  void start() {
    stopped = false;
  }

  void stop() {
    stopped = true;
    ThreadUtils.awaitQuietly(
        CompletableFuture.allOf(runningBatches.values().toArray(CompletableFuture[]::new)),
        STOP_TIMEOUT);
  }
}
