/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** How long one call of a lock adapter waits for a failing store. Ignores interrupts. */
public final class Outage {
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long PAUSE_MILLIS = 50;

  private final long startNanos = System.nanoTime();

  /** Pauses after a failure, and returns whether to try again. */
  public boolean retry() {
    return System.nanoTime() - startNanos < LIMIT_NANOS
        && new CompletableFuture<Boolean>()
            .completeOnTimeout(true, PAUSE_MILLIS, TimeUnit.MILLISECONDS)
            .join();
  }

  /** Repeats an extension until the store answers. */
  public static ExtensionOutcome extend(Supplier<ExtensionOutcome> extension) {
    Outage outage = new Outage();
    ExtensionOutcome outcome;
    do {
      outcome = extension.get();
    } while (outcome == ExtensionOutcome.UNKNOWN && outage.retry());
    return outcome;
  }

  /**
   * Waits until a release has reached the store. The engine repeats it, but only until it is
   * closed, which may be the application's next step.
   *
   * @param hold how long the store may keep the lease after the release
   */
  public static LeaseOutcome awaitRelease(
      LeaseLock leases, Lease lease, Duration hold, CompletableFuture<LeaseOutcome> release) {
    Outage outage = new Outage();
    LeaseOutcome outcome = release.join();
    boolean pending = outcome == LeaseOutcome.UNKNOWN;
    while (pending && outage.retry()) {
      pending = isPending(leases, lease, hold);
    }
    return outcome;
  }

  private static boolean isPending(LeaseLock leases, Lease lease, Duration hold) {
    try {
      LeaseInspection report = leases.inspect(lease.name()).join();
      return report.verdict() == LeaseInspection.Verdict.UNKNOWN
          || report.nodes().stream()
              .anyMatch(
                  node ->
                      lease.uniqueId().equals(node.owner())
                          && node.remaining().compareTo(hold) > 0);
    } catch (CompletionException e) {
      return e.getCause() instanceof StoreException;
    }
  }
}
