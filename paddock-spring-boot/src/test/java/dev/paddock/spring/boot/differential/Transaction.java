/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;

/** A database transaction that spans several steps, on a thread of its own. */
final class Transaction {
  private final ExecutorService thread = Executors.newSingleThreadExecutor(Runner::daemon);
  private final List<Call> calls = new ArrayList<>();
  private final Node node;
  private @Nullable TransactionStatus status;

  Transaction(Node node) {
    this.node = node;
    thread.execute(
        () -> status = node.transactions.getTransaction(TransactionDefinition.withDefaults()));
  }

  void run(Caller caller) {
    calls.add(caller.call);
    thread.execute(caller::run);
  }

  void commit(Caller caller) {
    calls.forEach(call -> call.commit = caller.call);
    caller.call.commit = caller.call;
    thread.execute(
        () ->
            caller.record(
                () -> {
                  node.transactions.commit(status);
                  return null;
                }));
    thread.shutdown();
  }
}
