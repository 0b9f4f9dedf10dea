/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import static java.util.Objects.requireNonNull;

import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Keeps a cancelled {@code @Leased} call from releasing its lock while its reactive transaction can
 * still commit. Spring finishes a commit even if the subscriber cancels, and the next holder must
 * not start before that commit.
 *
 * <p>The call puts its watch into the Reactor context, where {@code CommitWatchAdvisor} finds it
 * from inside the transaction. The transaction is <i>settled</i>, and the lock can be released, in
 * three cases:
 *
 * <ul>
 *   <li>The transaction has completed.
 *   <li>The method's publisher was cancelled, which means that Spring rolls back. The lock does not
 *       wait for the rollback, because an immediate retry would then find it taken.
 *   <li>The method's publisher failed. The lock does not wait for this rollback either, for the
 *       same reason. If Spring commits despite the error, the watch starts again.
 * </ul>
 *
 * <p>If another thread is sending a statement during the cancellation, the database may receive it
 * after the rollback and auto-commit it. Nothing reports the end of that statement, so the lock
 * cannot wait for it.
 */
public final class CommitWatch {
  private volatile @Nullable Set<TransactionSynchronization> callersTransaction;
  private volatile CompletableFuture<Boolean> settled = CompletableFuture.completedFuture(true);
  private volatile boolean cancelled;

  public Context addTo(Context caller) {
    callersTransaction = readWriteTransaction(caller);
    return caller.put(CommitWatch.class, this);
  }

  /** Notes the call's cancellation. The result completes with true once nothing can commit. */
  public CompletableFuture<Boolean> onCancel() {
    cancelled = true;
    return settled;
  }

  /** Makes a Mono or Flux report to its subscriber's watch. Returns other results unchanged. */
  public static @Nullable Object watch(@Nullable Object work) {
    if (work instanceof Mono<?> mono) {
      return Mono.deferContextual(context -> {
        Runnable settle = register(context);
        return mono.doOnCancel(settle).doOnError(error -> settle.run());
      });
    }
    if (work instanceof Flux<?> flux) {
      return Flux.deferContextual(context -> {
        Runnable settle = register(context);
        return flux.doOnCancel(settle).doOnError(error -> settle.run());
      });
    }
    return work;
  }

  /** Watches the transaction if the call began it, and returns the action that settles it. */
  @SuppressWarnings("ReferenceEquality") // Compares transactions by identity.
  private static Runnable register(ContextView context) {
    CommitWatch watch = context.getOrDefault(CommitWatch.class, null);
    Set<TransactionSynchronization> transaction = readWriteTransaction(context);
    // The caller's transaction keeps the lock itself.
    if (watch == null || transaction == null || transaction == watch.callersTransaction) {
      return () -> {};
    }
    return watch.registerWith(transaction);
  }

  private Runnable registerWith(Set<TransactionSynchronization> transaction) {
    AtomicReference<CompletableFuture<Boolean>> outcome = new AtomicReference<>(expectCommit());
    Runnable settle = () -> requireNonNull(outcome.get()).complete(true);
    transaction.add(
        new TransactionSynchronization() {
          @Override
          public Mono<Void> beforeCommit(boolean readOnly) {
            return settled.isDone()
                ? Mono.fromRunnable(() -> outcome.set(expectCommit()))
                : Mono.empty();
          }

          @Override
          public Mono<Void> afterCompletion(int status) {
            return Mono.fromRunnable(settle);
          }
        });
    return settle;
  }

  /** Makes a later cancellation wait for the returned future. Throws after an earlier one. */
  private CompletableFuture<Boolean> expectCommit() {
    CompletableFuture<Boolean> outcome = new CompletableFuture<>();
    // Write before reading, as onCancel() does, so that at least one of the two sees the other.
    settled = outcome;
    if (cancelled) {
      // The cancellation has not stopped Spring, which could still commit without the lock.
      outcome.complete(true);
      throw new CancellationException("the @Leased call was cancelled before its commit");
    }
    return outcome;
  }

  /** Identifies a transaction by its synchronizations, because each has a set of its own. */
  static @Nullable Set<TransactionSynchronization> readWriteTransaction(ContextView context) {
    return context
        .<TransactionContext>getOrEmpty(TransactionContext.class)
        .filter(TransactionContext::isActualTransactionActive)
        .filter(transaction -> !transaction.isCurrentTransactionReadOnly())
        .map(TransactionContext::getSynchronizations)
        .orElse(null);
  }
}
