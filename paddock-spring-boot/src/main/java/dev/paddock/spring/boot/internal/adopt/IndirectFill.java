/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import java.util.concurrent.CompletableFuture;

/** Lets the application store a value, and undoes that if the lease turns out to be revoked. */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class IndirectFill extends LoadFill {
  private final IndirectEntry entry;
  private final CompletableFuture<Boolean> current;

  /**
   * Creates a fill.
   *
   * @param current completes with false if the value must not be stored
   */
  IndirectFill(IndirectEntry entry, Grant grant, CompletableFuture<Boolean> current) {
    super(entry.cache, grant);
    this.entry = entry;
    this.current = current;
  }

  void store(Runnable write) {
    if (!grant.isStorable()) {
      grant.skip(null);
    } else if (!current.join()) {
      outcome = refuse();
    } else {
      write.run();
      confirm();
    }
  }

  /** Ends a load whose value the application has stored. */
  void confirm() {
    if (announce().join() == Fill.REFUSED) {
      entry.remove();
    }
  }

  /** Notifies the waiters that the application's cache has the value. */
  CompletableFuture<Fill> announce() {
    CompletableFuture<Fill> filled = entry.announce(grant);
    outcome = filled;
    return filled;
  }
}
