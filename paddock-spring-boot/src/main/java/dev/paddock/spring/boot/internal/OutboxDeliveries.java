/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import dev.paddock.jdbc.OutboxTransaction;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The deliveries that this thread's commits have started.
 *
 * <p>Spring runs every transaction callback before it releases the connection, so a callback that
 * waited for Redis would drain the pool in an outage. The thread waits later instead: once it has
 * released the connection, or when it is about to use Redis anyway.
 */
public final class OutboxDeliveries {
  private static final long MAX_WAIT_SECONDS = 30;
  private static final ThreadLocal<@Nullable CompletableFuture<?>> STARTED = new ThreadLocal<>();

  private OutboxDeliveries() {}

  /** Starts delivering the rows of committed transactions, without blocking. */
  public static void start(Collection<OutboxTransaction> committed) {
    for (OutboxTransaction transaction : committed) {
      CompletableFuture<?> earlier = STARTED.get();
      CompletableFuture<?> delivery = transaction.afterCommitAsync();
      STARTED.set(earlier == null ? delivery : CompletableFuture.allOf(earlier, delivery));
    }
  }

  public static boolean anyStarted() {
    return STARTED.get() != null;
  }

  /** Keeps a delivery from evicting the next put, and the next read from preceding a delivery. */
  public static void await() {
    CompletableFuture<?> started = STARTED.get();
    if (started == null) {
      return;
    }
    STARTED.remove();
    try {
      started.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The outbox logs failed deliveries, and its relay retries them.
    }
  }
}
