/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import java.util.concurrent.CompletableFuture;

/**
 * Asks the outbox whether a commit may have outdated a value since it was read. No method blocks,
 * and the futures never fail.
 */
public interface ChangeCheck {

  /**
   * Completes with false if the check fails or a commit may have outdated the value. Rely on true
   * only if you stored the value or got its lease before the check. In that case, any commit after
   * the check removes the value or revokes the lease. Completes on a store's I/O thread.
   */
  CompletableFuture<Boolean> isCurrent();

  boolean valueMayPredatePut();

  default CompletableFuture<Boolean> shouldSendPut() {
    return valueMayPredatePut() ? isCurrent() : CompletableFuture.completedFuture(true);
  }

  /** If a commit may have outdated the value, evicts it. Call after a put, even a failed one. */
  default void evictIfOutdated(Runnable evictInBackground) {
    var _ =
        isCurrent()
            .thenAccept(current -> {
              if (!current) {
                evictInBackground.run();
              }
            });
  }
}
