/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.LeaseLock;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * The locks that one subscriber's reactive transactions keep. Calls find them through their Reactor
 * context. Thread-safe, because the calls of a reactive transaction can be concurrent.
 */
public final class ReactiveTransactionLeases {
  /** The longest time for which a commit or a rollback keeps the locks. */
  private static final long MAX_COMPLETION_SECONDS = 30;

  private final List<Transaction> open = new CopyOnWriteArrayList<>();

  /** The names of the locks that a call is acquiring. Guarded by this. */
  private final Set<String> acquiring = new HashSet<>();

  private ReactiveTransactionLeases() {}

  /** Returns the subscriber's instance, or null if the subscriber has no transaction. */
  public static @Nullable ReactiveTransactionLeases of(ContextView context) {
    TransactionContext transactions = context.getOrDefault(TransactionContext.class, null);
    if (transactions == null) {
      return null;
    }
    synchronized (transactions) {
      return (ReactiveTransactionLeases)
          transactions
              .getResources()
              .computeIfAbsent(
                  ReactiveTransactionLeases.class, key -> new ReactiveTransactionLeases());
    }
  }

  /** Returns the lease that one of the transactions keeps, unless it was lost. */
  public @Nullable KeptLease find(LeaseLock lock, String name) {
    return KeptLeases.find(open, lock, name);
  }

  /**
   * Lets one call at a time ask the store for a lock that is not kept yet. A second call would
   * queue in the store until the end of its own transaction.
   */
  public synchronized boolean tryBeginAcquiring(LeaseLock lock, String name) {
    return find(lock, name) == null && acquiring.add(name);
  }

  public synchronized void endAcquiring(String name) {
    acquiring.remove(name);
  }

  /** Returns whether a call would have to wait for another call of this subscriber. */
  public synchronized boolean isBusy(LeaseLock lock, String name) {
    KeptLease kept = find(lock, name);
    return kept == null ? acquiring.contains(name) : !kept.isIdle();
  }

  /**
   * Returns the locks of the subscriber's read-write transaction, or null if it has none. Call this
   * before acquiring, because a cancellation can end the transaction while the store answers.
   */
  public synchronized @Nullable KeptLeases getOrRegister(ContextView context, Executor executor) {
    Set<TransactionSynchronization> synchronizations = CommitWatch.readWriteTransaction(context);
    if (synchronizations == null) {
      return null;
    }
    for (Transaction transaction : open) {
      if (synchronizations.contains(transaction)) {
        return transaction;
      }
    }
    Transaction added = new Transaction(executor);
    synchronizations.add(added);
    open.add(added);
    return added;
  }

  private final class Transaction extends KeptLeases implements TransactionSynchronization {
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final CompletableFuture<?> released;

    Transaction(Executor executor) {
      released =
          ended
              .thenCompose(inTime -> releaseAll())
              // Keep the subscriber's later work off the store's I/O thread.
              .thenRunAsync(() -> open.remove(this), executor);
    }

    @Override
    public Mono<Void> beforeCompletion() {
      // Release the locks even if the transaction manager never reports the end.
      var _ = ended.completeOnTimeout(false, MAX_COMPLETION_SECONDS, TimeUnit.SECONDS);
      return Mono.empty();
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
      ended.complete(true);
      return Mono.fromFuture(released, true).then();
    }
  }
}
