/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Describes the transaction that Spring manages on this thread. */
public final class CurrentTransaction {
  private CurrentTransaction() {}

  public static boolean isActive() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.isActualTransactionActive();
  }

  public static boolean isReadWrite() {
    return isActive() && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }
}
