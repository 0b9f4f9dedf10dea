/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** A {@code @Transactional} method that spans several steps, on a thread of its own. */
final class Transaction {
  static class Service {
    @Transactional
    public void run(Runnable body) {
      body.run();
    }
  }

  /** Reports a rejected commit as JPA does, which leaves the outcome unknown to Spring. */
  static final class Manager extends DataSourceTransactionManager {
    private static final ThreadLocal<Boolean> REJECTS = ThreadLocal.withInitial(() -> false);

    Manager(DataSource pool) {
      super(pool);
    }

    @Override
    protected void doCommit(DefaultTransactionStatus status) {
      if (REJECTS.get()) {
        doRollback(status);
        throw new TransactionSystemException("The commit was rejected");
      }
      super.doCommit(status);
    }
  }

  private final BlockingQueue<Caller> queue = new LinkedBlockingQueue<>();
  private final List<Call> calls = new ArrayList<>();
  private final long start;

  // Accessed only by the transaction's thread.
  private @Nullable Caller last;

  Transaction(History history, Node node, int tenant) {
    start = history.tick();
    Runner.daemon(() -> play(node, tenant)).start();
  }

  /** Queues a call for the transaction's thread. A commit ends the transactional method. */
  void add(Caller caller) {
    caller.call.transactionStart = start;
    calls.add(caller.call);
    if (caller.call.is(Kind.COMMIT)) {
      calls.forEach(call -> call.commit = caller.call);
    }
    queue.add(caller);
  }

  /** Runs the transaction as the tenant, including the commit, which sends the deferred writes. */
  private void play(Node node, int tenant) {
    var method =
        new FutureTask<@Nullable String>(() ->
            Tenants.as(
                tenant,
                () -> {
                  node.transactions.run(this::body);
                  return null;
                }));
    method.run();
    // The end of a transaction may evict or revoke in the background. Wait for that here, because a
    // later call on another instance would not.
    node.awaitWrites();
    requireNonNull(last).finish(method::get);
  }

  private void body() {
    Caller next = take();
    for (; !next.call.is(Kind.COMMIT); next = take()) {
      next.run();
    }
    last = next;
    next.begin();
    Manager.REJECTS.set(next.call.step.fails());
    if (next.call.step.is(Trait.ROLLED_BACK)) {
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    }
  }

  private Caller take() {
    try {
      return queue.take();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
