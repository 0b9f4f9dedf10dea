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
 * Detects a Redis outage, during which threads that commit a Spring transaction do not wait for its
 * rows to be delivered. An outage begins when a delivery fails slowly while no other succeeds, and
 * ends when Redis responds again.
 */
final class OutageDetector {
  private static final long SLOW_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment env;
  private final AtomicLong successes = new AtomicLong();
  private final AtomicBoolean probing = new AtomicBoolean();

  /** Pings the server that has failed. Null unless there is an outage. */
  private volatile @Nullable Supplier<CompletionStage<?>> pingFailedServer;

  OutageDetector(Environment env) {
    this.env = env;
  }

  boolean isInOutage() {
    return pingFailedServer != null;
  }

  /** Watches a delivery. Any confirmed row ends an outage, and a slow failure may start one. */
  CompletableFuture<Integer> observe(
      CompletableFuture<Integer> delivery, Supplier<CompletionStage<?>> pingItsServer) {
    long before = successes.get();
    long beganNanos = env.nanoTime();
    return delivery.thenApply(
        confirmed -> {
          if (confirmed > 0) {
            recordSuccess();
          } else if (successes.get() == before
              && env.nanoTime() - beganNanos >= SLOW_FAILURE_NANOS) {
            pingFailedServer = pingItsServer;
          }
          return confirmed;
        });
  }

  /**
   * Pings Redis during an outage, and ends the outage if Redis replies. Committing threads must
   * wait for their deliveries again as soon as Redis is back, because a background delivery could
   * evict a value that the thread puts after its commit.
   */
  void probe() {
    Supplier<CompletionStage<?>> ping = pingFailedServer;
    if (ping != null && probing.compareAndSet(false, true)) {
      ping.get()
          .whenComplete(
              (reply, failure) -> {
                if (failure == null) {
                  recordSuccess();
                }
                probing.set(false);
              });
    }
  }

  private void recordSuccess() {
    successes.incrementAndGet();
    pingFailedServer = null;
  }
}
