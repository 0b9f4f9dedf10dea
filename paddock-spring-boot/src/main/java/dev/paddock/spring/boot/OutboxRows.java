/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.jdbc.Outbox;
import dev.paddock.jdbc.OutboxTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The outbox rows of one transaction, which are delivered right after its commit. */
final class OutboxRows implements TransactionSynchronization {
  /** The innermost transaction that this thread has suspended. */
  private static final ThreadLocal<@Nullable OutboxRows> SUSPENDED = new ThreadLocal<>();

  private final Map<Outbox, OutboxTransaction> transactions = new LinkedHashMap<>();
  private final boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  private @Nullable OutboxRows outer;
  private List<Object> resourcesAtSuspension = List.of();
  private @Nullable RuntimeException failure;
  private int count;

  /** Spring still reports an active transaction while it runs the after-commit callbacks. */
  private boolean committed;

  private OutboxRows() {}

  /** Returns the rows of this thread's transaction, or null if no write can be part of one. */
  static @Nullable OutboxRows current() {
    if (!CacheTransaction.isActive()) {
      return null;
    }
    for (TransactionSynchronization each :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (each instanceof OutboxRows rows) {
        return rows.ifWritable();
      }
    }
    OutboxRows rows = new OutboxRows();
    TransactionSynchronizationManager.registerSynchronization(rows);
    return rows.ifWritable();
  }

  /**
   * As {@link #current}, for the transaction that will commit a bound resource. A transaction on
   * another database suspends the enclosing one's callbacks, but leaves its connection bound.
   */
  static @Nullable OutboxRows owning(@Nullable Object resource) {
    OutboxRows owner = null;
    for (OutboxRows each = SUSPENDED.get(); each != null && resource != null; each = each.outer) {
      if (each.resourcesAtSuspension.contains(resource)) {
        owner = each;
      }
    }
    return owner == null ? current() : owner.ifWritable();
  }

  private @Nullable OutboxRows ifWritable() {
    return readOnly || committed ? null : this;
  }

  void insert(Outbox outbox, Connection connection, OutboxRecorder.Row row) throws SQLException {
    OutboxTransaction transaction = transactions.get(outbox);
    if (transaction == null) {
      transaction = outbox.on(connection);
      transactions.put(outbox, transaction);
    }
    row.insert(transaction);
    count++;
  }

  int count() {
    return count;
  }

  /** Prevents the commit, even if a cache error handler swallows the returned exception. */
  RuntimeException fail(RuntimeException cause) {
    if (failure == null) {
      failure = cause;
    }
    return cause;
  }

  @Override
  public void suspend() {
    resourcesAtSuspension =
        List.copyOf(TransactionSynchronizationManager.getResourceMap().values());
    outer = SUSPENDED.get();
    SUSPENDED.set(this);
  }

  @Override
  public void resume() {
    SUSPENDED.set(outer);
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public void afterCommit() {
    committed = true;
    transactions.values().forEach(OutboxTransaction::afterCommit);
  }

  /** First, so that deferred puts keep their values and other callbacks read no old ones. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}
