/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import dev.paddock.jdbc.OutboxTransaction;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The outbox deliveries that this thread's commits have started.
 *
 * <p>Spring runs every transaction callback before it releases the database connection, so a
 * callback that waited for Redis would drain the pool in an outage. The thread waits later instead:
 * once it has released the connection, or when it is about to use Redis anyway. Paddock could also
 * wait right after a {@code TransactionTemplate} by wrapping the transaction manager, but that
 * would change the bean's type.
 */
public final class OutboxDeliveries {
  private static final long MAX_WAIT_SECONDS = 30;
  private static final ThreadLocal<@Nullable OutboxDeliveries> STARTED_BY_THREAD =
      new ThreadLocal<>();

  private volatile CompletableFuture<?> deliveries = CompletableFuture.allOf();
  private CompletableFuture<?> writesAfterDeliveries = CompletableFuture.allOf();

  private OutboxDeliveries() {}

  /** Starts delivering the outbox rows of committed transactions, without blocking. */
  public static void start(Collection<OutboxTransaction> transactions) {
    for (OutboxTransaction transaction : transactions) {
      OutboxDeliveries started = STARTED_BY_THREAD.get();
      if (started == null) {
        started = new OutboxDeliveries();
        STARTED_BY_THREAD.set(started);
      }
      started.deliveries =
          CompletableFuture.allOf(started.deliveries, transaction.afterCommitAsync());
    }
  }

  /**
   * Waits for this thread's deliveries, unless the thread may hold a database connection. Returns
   * the unfinished deliveries that it did not wait for, or null if there are none.
   */
  public static @Nullable OutboxDeliveries awaitUnlessInTransaction() {
    OutboxDeliveries started = STARTED_BY_THREAD.get();
    if (started != null
        && (TransactionSynchronizationManager.isSynchronizationActive()
            || !TransactionSynchronizationManager.getResourceMap().isEmpty())) {
      return started.deliveries.isDone() ? null : started;
    }
    await();
    return null;
  }

  /** Runs a write once the deliveries have ended. {@link #await} also waits for this write. */
  public void runAfterDeliveries(Runnable write, Executor executor) {
    // Wait for the deliveries field twice. The transaction that made this write may commit during
    // the first wait, which adds another delivery to the field.
    writesAfterDeliveries =
        CompletableFuture.allOf(
            writesAfterDeliveries,
            deliveries.thenCompose(ended -> deliveries).thenRunAsync(write, executor));
  }

  public static boolean anyStarted() {
    return STARTED_BY_THREAD.get() != null;
  }

  /** Waits for this thread's outbox deliveries, so that its next read or put comes after them. */
  public static void await() {
    OutboxDeliveries started = STARTED_BY_THREAD.get();
    if (started == null) {
      return;
    }
    STARTED_BY_THREAD.remove();
    try {
      CompletableFuture.allOf(started.deliveries, started.writesAfterDeliveries)
          .get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The outbox logs failed deliveries, and its relay retries them.
    }
  }
}
