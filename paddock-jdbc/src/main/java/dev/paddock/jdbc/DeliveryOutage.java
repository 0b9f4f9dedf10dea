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
 * Knows when Spring's writers would wait for their deliveries in vain: from the moment that one has
 * failed slowly while none succeeded, until Redis answers again.
 */
final class DeliveryOutage {
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment env;
  private final AtomicLong successes = new AtomicLong();
  private final AtomicBoolean probing = new AtomicBoolean();

  /** Asks the server that has failed. Null unless there is an outage. */
  private volatile @Nullable Supplier<CompletionStage<?>> ping;

  DeliveryOutage(Environment env) {
    this.env = env;
  }

  boolean isOn() {
    return ping != null;
  }

  /** Follows a writer's delivery, which yields its number of confirmed rows. */
  CompletableFuture<Integer> observe(
      CompletableFuture<Integer> delivery, Supplier<CompletionStage<?>> pingItsServer) {
    long before = successes.get();
    long beganNanos = env.nanoTime();
    return delivery.thenApply(
        confirmed -> {
          if (confirmed > 0) {
            end();
          } else if (successes.get() == before && env.nanoTime() - beganNanos >= SLOW_NANOS) {
            ping = pingItsServer;
          }
          return confirmed;
        });
  }

  /** Notices the end before the next writer comes, whose delivery could overtake its own put. */
  void probe() {
    Supplier<CompletionStage<?>> due = ping;
    if (due != null && probing.compareAndSet(false, true)) {
      due.get()
          .whenComplete(
              (reply, failure) -> {
                if (failure == null) {
                  end();
                }
                probing.set(false);
              });
    }
  }

  private void end() {
    successes.incrementAndGet();
    ping = null;
  }
}
