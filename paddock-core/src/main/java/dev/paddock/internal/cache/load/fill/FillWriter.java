/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.fill;

import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.entry.MarkerSnapshot;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.waiting.LoadStatus;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends fill leases in the store, by storing a value or by releasing them, with retries. */
public final class FillWriter {
  /**
   * How often a failed fill is retried in the background. Its call returns the value without
   * waiting for the retries.
   */
  private static final int FILL_RETRIES = 2;

  private static final long MIN_GRACE_MILLIS = 60_000;

  private final CacheContext<?, ?> cache;
  private final EngineContext engine;
  private final StoreGateway gateway;
  private final LeaseSizing leaseSizing;

  /** By key, the lease owner whose release with an {@link UnstoredOutcome} is still in progress. */
  private final Map<StoreKey, String> pendingOutcomeReports = new ConcurrentHashMap<>();

  public FillWriter(CacheContext<?, ?> cache, LeaseSizing leaseSizing) {
    this.cache = cache;
    this.engine = cache.engine();
    this.gateway = engine.gateway();
    this.leaseSizing = leaseSizing;
  }

  /** Returns how long the store keeps a lease's record, so that it can check a late fill. */
  public static long graceMillis(long leaseMillis) {
    return Math.max(10 * leaseMillis, MIN_GRACE_MILLIS);
  }

  /** Returns whether an outcome proves that the key was not invalidated during the load. */
  public static boolean provesNotInvalidated(@Nullable FillOutcome outcome) {
    return outcome == FillOutcome.STORED
        || outcome == FillOutcome.STORED_LATE
        || outcome == FillOutcome.SUPERSEDED;
  }

  /**
   * Stores a value. Callers do not wait for retries.
   *
   * @param ownsLease whether there is a lease to release if the value is not stored
   * @param then receives the first outcome, or null if the store failed
   */
  public void fill(
      FillRequest request,
      @Nullable MarkerSnapshot markers,
      boolean ownsLease,
      Consumer<@Nullable FillOutcome> then) {
    if (markers == null) {
      fill(request, ownsLease, then, FILL_RETRIES);
      return;
    }
    markers.addVersionsToLoad(
        request.entry(),
        request.ttlMillis(),
        entry -> fill(request.withEntry(entry), ownsLease, then, FILL_RETRIES));
  }

  private void fill(
      FillRequest request, boolean ownsLease, Consumer<@Nullable FillOutcome> then, int retries) {
    StoreKey key = request.key();
    // Never retry in an adopted cache, as that could restore a value that another client deleted.
    boolean adopted = cache.config().keyFormat() instanceof RawValues;
    gateway.callIfAvailable(
        cache.config().name(),
        "FILL",
        key,
        () -> gateway.store().fill(request),
        (outcome, error) -> {
          if (outcome == null && retries > 0 && !adopted && !engine.isClosed()) {
            retryLater(() -> fill(request, ownsLease, ignored -> {}, retries - 1), retries);
          } else if (outcome != FillOutcome.AWAITED) {
            cache.events().onFillEnded(key, outcome);
            if (provesNotInvalidated(outcome)) {
              cache.local().dropLocalCopies(key);
            } else if (ownsLease && outcome != FillOutcome.DISCARDED) {
              releaseAfterFailedFill(request, outcome == null ? retries : 0);
            }
          }
          then.accept(outcome);
        },
        null);
  }

  private void releaseAfterFailedFill(FillRequest request, int retries) {
    var _ =
        release(request.key(), request.owner(), 0)
            .thenAccept(released -> {
              if (!released && retries > 0 && !engine.isClosed()) {
                retryLater(() -> releaseAfterFailedFill(request, retries - 1), retries);
              }
            });
  }

  private void retryLater(Runnable retry, int retries) {
    engine.schedule(retry, gateway.timeoutMillis() * 1_000_000L / (1L << retries));
  }

  /** Releases a lease; completes with true if the store confirms the release. Never fails. */
  public CompletionStage<Boolean> release(StoreKey key, String owner, long coolDownMillis) {
    long grace = graceMillis(leaseSizing.leaseMillis());
    return release(key, () -> gateway.store().release(key, owner, coolDownMillis, grace));
  }

  /** Releases a lease, and tells the waiters in other processes how its load has ended. */
  public void release(StoreKey key, String owner, UnstoredOutcome ending) {
    long grace = graceMillis(leaseSizing.leaseMillis());
    pendingOutcomeReports.put(key, owner);
    var _ =
        release(
                key,
                () -> gateway.store().releaseAndTally(key, owner, grace, ending.counterIncrement))
            .thenRun(() -> pendingOutcomeReports.remove(key, owner));
  }

  public boolean isReportingOutcome(StoreKey key) {
    return pendingOutcomeReports.containsKey(key);
  }

  /** Releases the lease of a running load, whose value can still be stored later. */
  public CompletionStage<Boolean> releaseEarly(StoreKey key, String owner) {
    long grace = graceMillis(leaseSizing.leaseMillis());
    return release(key, () -> gateway.store().releaseEarly(key, owner, grace));
  }

  private CompletionStage<Boolean> release(StoreKey key, Supplier<CompletionStage<Boolean>> send) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    gateway.call(
        cache.config().name(),
        "RELEASE",
        key,
        send,
        (released, error) -> {
          if (error != null && error.mayHaveHappened() && !engine.isClosed()) {
            // Retry only once, because the lease expires by itself anyway.
            gateway.call(cache.config().name(), "RELEASE", key, send, (again, failed) -> {});
          }
          done.complete(Boolean.TRUE.equals(released));
        });
    return done;
  }

  /**
   * Replaces a lease's {@link LoadStatus}, or releases the lease if it was revoked. Never fails.
   *
   * @param minMillis the minimum time from now for which to extend the lease
   */
  public CompletionStage<Boolean> publishLoadStatus(
      StoreKey key, FillLease lease, long note, long minMillis) {
    long millis = Math.max(minMillis, lease.leaseMillis());
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    gateway.call(
        cache.config().name(),
        "EXTEND",
        key,
        () ->
            gateway
                .store()
                .extend(
                    key, lease.owner, lease.epoch, millis, graceMillis(lease.leaseMillis()), note),
        (outcome, error) -> {
          if (outcome == ExtendOutcome.INVALIDATED) {
            // The store rejected the status update, so wake the waiters by releasing the lease.
            releaseEarly(key, lease.owner);
          }
          done.complete(outcome == ExtendOutcome.EXTENDED);
        });
    return done;
  }

  /** Releases a lease, and tells {@code then} whether the store confirmed it was still held. */
  public void confirmAndRelease(StoreKey key, FillLease lease, Consumer<Boolean> then) {
    long millis = lease.leaseMillis();
    gateway.callIfAvailable(
        cache.config().name(),
        "EXTEND",
        key,
        () -> gateway.store().extend(key, lease.owner, lease.epoch, millis, graceMillis(millis)),
        (outcome, error) -> {
          release(key, lease.owner, 0);
          then.accept(outcome == ExtendOutcome.EXTENDED);
        },
        null);
  }
}
