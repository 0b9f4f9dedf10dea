/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.transaction;

import java.util.concurrent.CompletableFuture;

/**
 * Asks the outbox whether a commit may have outdated a value since it was read. No method blocks,
 * and the futures never fail.
 */
public interface StalenessCheck {

  /**
   * Completes with false if a commit may have outdated the value, or if the check fails. Rely on
   * true only if the value was already stored or its lease granted, because a later commit then
   * removes the value or revokes the lease. Completes on a store's I/O thread.
   */
  CompletableFuture<Boolean> isCurrent();

  boolean valueMayPredatePut();

  default CompletableFuture<Boolean> shouldSendPut() {
    return valueMayPredatePut() ? isCurrent() : CompletableFuture.completedFuture(true);
  }

  /** Evicts the key after a put, even a failed one, if a commit may have outdated the value. */
  default void evictIfOutdated(Runnable evictInBackground) {
    var unused =
        isCurrent()
            .thenAccept(
                current -> {
                  if (!current) {
                    evictInBackground.run();
                  }
                });
  }
}
