/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Warns that a {@link Leased} method has joined a transaction that repeats its earlier reads, from
 * a database snapshot or a JPA session. No lock can make such a transaction see newer rows.
 */
final class EarlierReadsWarning {
  private final Method method;
  private final AtomicBoolean checked = new AtomicBoolean();

  EarlierReadsWarning(Method method) {
    this.method = method;
  }

  /** Checks this thread's transaction. Later calls do nothing, because a check may cost a query. */
  void checkOnce() {
    if (!checked.getAndSet(true)
        && TransactionSynchronizationManager.getResourceMap().values().stream()
            .anyMatch(EarlierReadsWarning::repeatsReads)) {
      Logs.of(Leased.class)
          .warn(
              LeasedMethod.messagePrefix(method)
                  + "it runs in its caller's transaction, which may give it rows or entities from"
                  + " before the lock. If the caller reads first, move @Leased to the caller.");
    }
  }

  private static boolean repeatsReads(Object resource) {
    // Compare names, because spring-orm and spring-jdbc are optional.
    String type = resource.getClass().getName();
    try {
      return type.endsWith(".EntityManagerHolder")
          || type.endsWith(".SessionHolder")
          || (type.endsWith(".datasource.ConnectionHolder")
              && ((ConnectionHolder) resource).getConnection().getTransactionIsolation()
                  >= Connection.TRANSACTION_REPEATABLE_READ);
    } catch (SQLException | RuntimeException e) {
      return true;
    }
  }
}
