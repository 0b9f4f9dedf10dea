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
   * Checks that no commit has outdated the value. The result is conclusive once the value is stored
   * or its lease is granted, and completes on a thread of the store.
   */
  CompletableFuture<Boolean> isCurrent();

  /** Returns whether the value may have been read before the put began, and so may be outdated. */
  boolean predatesCall();

  /** Completes with whether the put should be sent. */
  default CompletableFuture<Boolean> beforePut() {
    return predatesCall() ? isCurrent() : CompletableFuture.completedFuture(true);
  }

  /** Evicts the key after a put, even a failed one, if a commit may have outdated the value. */
  default void afterPut(Runnable evictInBackground) {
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
