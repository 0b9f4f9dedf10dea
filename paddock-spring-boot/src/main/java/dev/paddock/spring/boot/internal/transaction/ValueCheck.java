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
public interface ValueCheck {

  /** Conclusive once the value is stored or its lease is granted. Completes on a store's thread. */
  CompletableFuture<Boolean> isCurrent();

  /** Whether the value is older than the call that puts it, so that it may be outdated already. */
  boolean isAged();

  /** Whether a put should be sent. */
  default CompletableFuture<Boolean> beforePut() {
    return isAged() ? isCurrent() : CompletableFuture.completedFuture(true);
  }

  /** Undoes a put, however it has ended, if an invalidation may have overtaken it. */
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
