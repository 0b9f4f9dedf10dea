/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;

/**
 * Starts the delay of {@code evict-again-after} once the source has changed: at the end of a
 * read-write transaction, or else of a {@code beforeInvocation} method, or else immediately.
 */
record EvictionRepeat(AdoptedWrites writes, KeyRange range) implements Runnable {
  void schedule() {
    if (!writes.writer().allowsDirectAccess()
        || (range.isPattern()
            && SpringInternals.hasCustomBatchStrategy(writes.writer().target()))) {
      // On another thread, a custom writer or factory could reach another tenant's key. And
      // Paddock's own scan would delete the keys that a custom strategy spares.
      writes.writer().warnOfUnrepeatedEviction(writes.cache().name());
    } else if (CurrentTransaction.isReadWrite()) {
      // Repeat after a rollback too, because the change may have been made outside the transaction.
      CacheTransaction.getOrRegister().onEnd(this);
    } else if (CommitRevocations.isBeforeInvocation()) {
      CommitRevocations.revokeAgainLater(
          ranges -> {
            run();
            return null;
          },
          range);
    } else {
      run();
    }
  }

  /** Starts the delay. */
  @Override
  public void run() {
    AdoptedCache cache = writes.cache();
    cache
        .writeSequencer()
        .evictAgainAfter(range, writes.newDeleter(), cache.options().evictAgainAfter());
  }
}
