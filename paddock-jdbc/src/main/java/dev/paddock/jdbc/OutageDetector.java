/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects Redis outages. During an outage, a thread that commits a Spring transaction does not wait
 * for the delivery of its outbox rows. An outage begins when a delivery fails after 100 ms or more,
 * and no other delivery has succeeded meanwhile. It ends when Redis responds again.
 */
final class OutageDetector {
  private static final long SLOW_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment env;
  private final AtomicLong successCount = new AtomicLong();
  private final AtomicBoolean probing = new AtomicBoolean();

  /** A function that pings the failed server, or null if there is no outage. */
  private volatile @Nullable Supplier<CompletionStage<?>> serverPing;

  OutageDetector(Environment env) {
    this.env = env;
  }

  boolean isInOutage() {
    return serverPing != null;
  }

  CompletableFuture<Integer> observe(
      CompletableFuture<Integer> delivery, Supplier<CompletionStage<?>> pingItsServer) {
    long before = successCount.get();
    long beganNanos = env.nanoTime();
    return delivery.thenApply(confirmed -> {
      if (confirmed > 0) {
        recordSuccess();
      } else if (successCount.get() == before
          && env.nanoTime() - beganNanos >= SLOW_FAILURE_NANOS) {
        serverPing = pingItsServer;
      }
      return confirmed;
    });
  }

  /**
   * During an outage, pings Redis to detect its recovery promptly. Until the outage is marked as
   * over, committing threads do not wait for their deliveries. A delivery can therefore arrive
   * late, and evict a value that the thread has put since its commit.
   */
  void probe() {
    Supplier<CompletionStage<?>> ping = serverPing;
    if (ping != null && probing.compareAndSet(false, true)) {
      ping.get()
          .whenComplete((reply, failure) -> {
            if (failure == null) {
              recordSuccess();
            }
            probing.set(false);
          });
    }
  }

  private void recordSuccess() {
    successCount.incrementAndGet();
    serverPing = null;
  }
}
