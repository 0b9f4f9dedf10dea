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
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The outbox rows of one read-write transaction, which are delivered right after its commit. */
final class OutboxRows implements TransactionSynchronization {
  private final Map<Outbox, OutboxTransaction> transactions = new LinkedHashMap<>();
  private @Nullable RuntimeException failure;
  private int count;

  /** Spring still reports an active transaction while it runs the after-commit callbacks. */
  private boolean committed;

  private OutboxRows() {}

  /** Returns the rows of this thread's transaction, or null if no write can be part of one. */
  static @Nullable OutboxRows current() {
    if (!CacheTransaction.isActive()
        || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return null;
    }
    for (TransactionSynchronization each :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (each instanceof OutboxRows rows) {
        return rows.committed ? null : rows;
      }
    }
    OutboxRows rows = new OutboxRows();
    TransactionSynchronizationManager.registerSynchronization(rows);
    return rows;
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
