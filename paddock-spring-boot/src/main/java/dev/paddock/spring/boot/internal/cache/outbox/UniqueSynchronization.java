/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A synchronization that is registered at most once per transaction and class, and is found in
 * constant time.
 *
 * <p>Searching Spring's synchronizations is slow, because Spring copies and sorts them each time,
 * and a transaction-aware cache adds one per write. Instead, this class relies on Spring keeping
 * them in a set. When a duplicate is added, the set passes the registered instance to the
 * duplicate's {@link #equals}, which remembers that instance. Unlike a thread-local or a bound
 * resource, this also works for a transaction that begins in another's completion callback.
 */
abstract class UniqueSynchronization implements TransactionSynchronization {
  private UniqueSynchronization registeredInstance = this;

  final UniqueSynchronization getOrRegister() {
    TransactionSynchronizationManager.registerSynchronization(this);
    return registeredInstance;
  }

  @Override
  @SuppressWarnings("EqualsGetClass") // All instances of one class are equal by design.
  public final boolean equals(@Nullable Object other) {
    if (!(other instanceof UniqueSynchronization first) || first.getClass() != getClass()) {
      return false;
    }
    registeredInstance = first;
    return true;
  }

  @Override
  public final int hashCode() {
    return getClass().hashCode();
  }
}
