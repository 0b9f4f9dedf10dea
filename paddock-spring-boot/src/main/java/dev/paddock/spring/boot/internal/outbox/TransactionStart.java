/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import dev.paddock.spring.boot.internal.CacheTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** When a transaction began, and so the earliest time of its snapshot. */
final class TransactionStart implements TransactionSynchronization {

  /** When this thread's last transaction ended. */
  private static final ThreadLocal<@Nullable Long> ENDED = new ThreadLocal<>();

  /** The innermost transaction that this thread has suspended. */
  private static final ThreadLocal<@Nullable TransactionStart> SUSPENDED = new ThreadLocal<>();

  private final long nanos;
  private @Nullable TransactionStart outer;
  private List<Object> resourcesAtSuspension = List.of();

  private TransactionStart(long nanos) {
    this.nanos = nanos;
  }

  /** Notes that this thread's transaction has just begun. */
  static void note() {
    if (CacheTransaction.isActive()) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionStart(System.nanoTime()));
    }
  }

  /**
   * Returns a {@link System#nanoTime} that precedes all transactions in which this thread can read,
   * or null if there are none. A transaction on another database leaves the enclosing one's
   * connection bound.
   *
   * @param origin when the outbox started
   */
  static @Nullable Long earliest(long origin) {
    Long earliest = CacheTransaction.isActive() ? current(origin).nanos : null;
    for (TransactionStart each = SUSPENDED.get(); each != null; each = each.outer) {
      if (TransactionSynchronizationManager.getResourceMap().values().stream()
          .anyMatch(each.resourcesAtSuspension::contains)) {
        earliest = each.nanos;
      }
    }
    return earliest;
  }

  /** A manager that is no bean reports no start, so the end of the last transaction stands in. */
  private static TransactionStart current(long origin) {
    for (TransactionSynchronization each :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (each instanceof TransactionStart start) {
        return start;
      }
    }
    Long ended = ENDED.get();
    TransactionStart start = new TransactionStart(ended == null ? origin : ended);
    TransactionSynchronizationManager.registerSynchronization(start);
    return start;
  }

  @Override
  public void suspend() {
    // Other resources, such as the application's own, may stay bound through any transaction.
    resourcesAtSuspension =
        TransactionSynchronizationManager.getResourceMap().values().stream()
            .filter(ConnectionHolder.class::isInstance)
            .toList();
    outer = SUSPENDED.get();
    SUSPENDED.set(this);
  }

  @Override
  public void resume() {
    SUSPENDED.set(outer);
  }

  @Override
  public void afterCompletion(int status) {
    ENDED.set(System.nanoTime());
  }
}
