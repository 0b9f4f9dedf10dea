/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spring.boot.internal.CacheTransaction;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Fences a transaction's evicted keys again when it commits. A load that began between the eviction
 * and the commit has read the old row, and must neither store it nor answer later callers.
 */
final class CommitFence implements TransactionSynchronization, Ordered {
  /** A cache whose loads can be fenced. */
  interface Target {
    /** The result completes when the caller need not wait any more. */
    CompletableFuture<?> fence(KeyRange range);
  }

  private record Eviction(Target writes, KeyRange range) {}

  private final Set<Eviction> evictions = new LinkedHashSet<>();

  private CommitFence() {}

  static void add(Target writes, KeyRange range) {
    if (!CacheTransaction.isActive()
        || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return;
    }
    CommitFence fence =
        (CommitFence) TransactionSynchronizationManager.getResource(CommitFence.class);
    if (fence == null) {
      // One that is registered after the commit, by a transaction-aware cache, never fires.
      fence = new CommitFence();
      TransactionSynchronizationManager.registerSynchronization(fence);
      fence.resume();
    }
    fence.evictions.add(new Eviction(writes, range));
  }

  @Override
  public void afterCommit() {
    CompletableFuture<?>[] fences =
        evictions.stream()
            .map(eviction -> eviction.writes.fence(eviction.range))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(fences).join();
  }

  @Override
  public void suspend() {
    TransactionSynchronizationManager.unbindResourceIfPossible(CommitFence.class);
  }

  @Override
  public void resume() {
    suspend();
    TransactionSynchronizationManager.bindResource(CommitFence.class, this);
  }

  @Override
  public void beforeCompletion() {
    suspend();
  }

  @Override
  public void afterCompletion(int status) {
    suspend();
  }

  /** Before the application's own callbacks, which may read. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE + 1_000;
  }
}
