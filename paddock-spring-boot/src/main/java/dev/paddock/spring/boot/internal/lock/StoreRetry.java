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
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Retries one lock operation while the store is failing, for 10 seconds by default. */
public final class StoreRetry {
  static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration DEFAULT_RETRY_TIMEOUT = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;
  private final long deadlineNanos;

  public StoreRetry() {
    this(Duration.ZERO, System::nanoTime);
  }

  StoreRetry(Duration waitTime, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    deadlineNanos =
        nanoClock.getAsLong() + (waitTime.isZero() ? DEFAULT_RETRY_TIMEOUT : waitTime).toNanos();
  }

  Duration remaining() {
    return Duration.ofNanos(Math.max(0, deadlineNanos - nanoClock.getAsLong()));
  }

  boolean canRetry(@Nullable Throwable error) {
    return error instanceof StoreException && !remaining().isZero();
  }

  /** Pauses and returns true if the error can be retried and the thread is not interrupted. */
  public boolean awaitRetry(Throwable error) {
    return canRetry(error) && !Thread.currentThread().isInterrupted() && awaitRetry();
  }

  /** Pauses and returns true if there is time for another attempt. Ignores interrupts. */
  boolean awaitRetry() {
    return !remaining().isZero()
        && new CompletableFuture<Boolean>()
            .completeOnTimeout(true, RETRY_DELAY.toNanos(), TimeUnit.NANOSECONDS)
            .join();
  }

  public static ExtensionOutcome extendWithRetries(Supplier<ExtensionOutcome> extension) {
    StoreRetry retry = new StoreRetry();
    ExtensionOutcome outcome;
    do {
      outcome = extension.get();
    } while (outcome == ExtensionOutcome.UNKNOWN && retry.awaitRetry());
    return outcome;
  }

  /**
   * Waits up to 10 seconds for a release to reach the store. Without this wait, the application
   * could close the {@code LeaseLock} first, which would stop the engine's background retries.
   *
   * @param hold how long the store may keep the lease after the release
   */
  public static LeaseOutcome awaitRelease(
      LeaseLock lock, Lease lease, Duration hold, CompletableFuture<LeaseOutcome> release) {
    StoreRetry retry = new StoreRetry();
    LeaseOutcome outcome = release.join();
    boolean pending = outcome == LeaseOutcome.UNKNOWN;
    while (pending && retry.awaitRetry()) {
      pending = isReleasePending(lock, lease, hold);
    }
    return outcome;
  }

  private static boolean isReleasePending(LeaseLock lock, Lease lease, Duration hold) {
    try {
      LeaseInspection report = lock.inspect(lease.name()).join();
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
