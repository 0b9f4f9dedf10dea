/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A synchronization of which each transaction has one instance per class, found in constant time.
 *
 * <p>Spring copies and sorts its synchronizations for whoever lists them, and a transaction-aware
 * cache adds one for each write. But it keeps them in a set, so registering a second instance meets
 * the first in {@link #equals}. Unlike a thread-local or a bound resource, that is also right for a
 * transaction that begins in the completion callback of another.
 */
abstract class OncePerTransaction implements TransactionSynchronization {
  private OncePerTransaction registered = this;

  /** Registers this new instance and returns it, unless the transaction already has one. */
  final OncePerTransaction register() {
    TransactionSynchronizationManager.registerSynchronization(this);
    return registered;
  }

  @Override
  @SuppressWarnings("EqualsGetClass") // The class is the identity.
  public final boolean equals(@Nullable Object other) {
    if (!(other instanceof OncePerTransaction first) || first.getClass() != getClass()) {
      return false;
    }
    registered = first;
    return true;
  }

  @Override
  public final int hashCode() {
    return getClass().hashCode();
  }
}
