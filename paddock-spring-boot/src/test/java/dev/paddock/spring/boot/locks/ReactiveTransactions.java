/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/** A transaction manager without a database. The test decides when each step ends. */
@SuppressWarnings("serial") // Never serialized.
public class ReactiveTransactions extends AbstractReactiveTransactionManager {
  Mono<Void> begin = Mono.empty();
  Mono<Void> commit = Mono.empty();
  Mono<Void> rollback = Mono.empty();

  @Override
  protected Object doGetTransaction(TransactionSynchronizationManager state) {
    return state;
  }

  @Override
  protected boolean isExistingTransaction(Object transaction) {
    return ((TransactionSynchronizationManager) transaction).isActualTransactionActive();
  }

  @Override
  protected Mono<Void> doBegin(
      TransactionSynchronizationManager state, Object transaction, TransactionDefinition terms) {
    return begin;
  }

  @Override
  protected Mono<Object> doSuspend(TransactionSynchronizationManager state, Object transaction) {
    return Mono.just(transaction);
  }

  @Override
  protected Mono<Void> doResume(
      TransactionSynchronizationManager state, Object transaction, Object suspended) {
    return Mono.empty();
  }

  @Override
  protected Mono<Void> doCommit(
      TransactionSynchronizationManager state, GenericReactiveTransaction status) {
    return commit;
  }

  @Override
  protected Mono<Void> doRollback(
      TransactionSynchronizationManager state, GenericReactiveTransaction status) {
    return rollback;
  }
}
