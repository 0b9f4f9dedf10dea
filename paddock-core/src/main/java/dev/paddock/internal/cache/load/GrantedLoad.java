/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.load.call.GrantObserver;
import dev.paddock.internal.cache.load.call.LoadStack;
import dev.paddock.internal.cache.load.fill.FillWriter;
import dev.paddock.internal.cache.protocol.AcquireReply.Reason;
import dev.paddock.spi.FillOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A load that the caller runs itself, outside the engine, and ends through this object. */
public final class GrantedLoad<K, V> implements Grant {
  private final LoadRun<K, V> run;
  private final LoadAttempt<K, V> attempt;
  private final Executor inheritedPermitsExecutor = LoadStack.capturePermits();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicReference<CompletableFuture<?>> writesBeforeFill =
      new AtomicReference<>(completedFuture(true));

  private final GrantObserver observer;
  private final CompletableFuture<@Nullable FillOutcome> resultHandled;
  private volatile @Nullable Duration filledTtl;

  GrantedLoad(LoadRun<K, V> run, GrantObserver observer) {
    this.run = run;
    this.attempt = requireNonNull(run.attempt);
    this.observer = observer;
    this.resultHandled =
        attempt.resultHandled.whenComplete((outcome, never) ->
            observer.onLoadEnded(
                FillWriter.provesNotInvalidated(outcome), filledTtl, attempt.loadNanos()));
  }

  public KeyRange key() {
    return KeyRange.key((byte[]) run.key());
  }

  public boolean isRunningInEngine(CacheContext<?, ?> cache) {
    return attempt.sharesEngineWith(cache) && !ended.get();
  }

  /** Returns false if this process has changed the key since the load began. */
  public boolean isKeyUnchanged() {
    // Do not use the attempt's change counter. It is shared between keys, so a large transaction's
    // writes to other keys would look like a change to this one.
    return !(attempt.keyChangedLocally || attempt.flightUnregistered)
        || attempt.flight.isJoinable();
  }

  public void markLoadAvoided() {
    attempt.loadAvoided = true;
  }

  /** Keeps new callers from joining any other load of the same key in this process. */
  public void detachOtherLoads() {
    attempt.flight.detachOtherFlights();
    attempt.ignoreOwnWrite();
  }

  public @Nullable String leaseOwner() {
    return attempt.leaseOwner();
  }

  /** Returns the lease's epoch, which an invalidation changes. Requires a {@link #leaseOwner}. */
  public long leaseEpoch() {
    return attempt.leaseEpoch();
  }

  public void delayFillUntil(CompletableFuture<?> write) {
    writesBeforeFill.updateAndGet(before -> CompletableFuture.allOf(before, write));
  }

  @Override
  public boolean isStorable() {
    return isKeyUnchanged() && (attempt.mayStoreResult || attempt.storeCondition.isOutage());
  }

  @Override
  public boolean willBeRepeated() {
    return attempt.secondLoad.isCertain();
  }

  @Override
  public boolean isSecondLoad() {
    return attempt.loadReason == Reason.SECOND_LOAD;
  }

  @Override
  public boolean isDegraded() {
    return attempt.storeCondition.isOutage();
  }

  @Override
  public boolean hasOldValueExpired() {
    return observer.hasOldValueExpired();
  }

  @Override
  public boolean isConfirmingLoad() {
    return attempt.loadReason == Reason.CONFIRMATION;
  }

  @Override
  public boolean isUnshared() {
    return attempt.flight.mode == FlightMode.UNSHARED;
  }

  @Override
  public boolean mayNeedConfirmation() {
    return attempt.secondLoad.mayNeedConfirmation();
  }

  @Override
  public boolean followsUnseenDelete() {
    return attempt.loadReason == Reason.UNSEEN_DELETE;
  }

  @Override
  public Executor permitScope() {
    return inheritedPermitsExecutor;
  }

  @Override
  public CompletableFuture<Fill> fill(byte[] bytes, @Nullable Duration timeToLive) {
    if (!observer.mayStore(bytes)) {
      return skip().thenApply(skipped -> Fill.SKIPPED);
    }
    if (!ended.compareAndSet(false, true)) {
      return completedFuture(Fill.SKIPPED);
    }
    filledTtl = timeToLive;
    V payload = cast(RawValues.payload(bytes, timeToLive));
    return requireNonNull(writesBeforeFill.get())
        .thenCompose(written -> {
          run.completeGrantedLoad(payload, null);
          return resultHandled.thenApply(this::toFillResult);
        });
  }

  private Fill toFillResult(@Nullable FillOutcome outcome) {
    if (FillWriter.provesNotInvalidated(outcome)) {
      return outcome == FillOutcome.SUPERSEDED ? Fill.SUPERSEDED : Fill.STORED;
    }
    if (outcome == FillOutcome.DISCARDED) {
      // If the application has written the value, the second load replaces it. An eviction could
      // remove a put instead.
      return Fill.SKIPPED;
    }
    if (outcome == FillOutcome.INVALIDATED || !attempt.isKeyUnchanged()) {
      return Fill.REFUSED;
    }
    return attempt.mayStoreResult
        ? Fill.FAILED
        : attempt.storeCondition.isOutage() ? Fill.UNPROTECTED : Fill.SKIPPED;
  }

  @Override
  public CompletableFuture<?> skip() {
    if (ended.compareAndSet(false, true)) {
      run.skipCaching();
      run.completeGrantedLoad(null, null);
    }
    return resultHandled;
  }

  @Override
  public CompletableFuture<?> fail(Throwable failure) {
    if (ended.compareAndSet(false, true)) {
      run.completeGrantedLoad(null, failure);
    }
    return resultHandled;
  }

  @Override
  public CompletableFuture<?> failWithOtherKeys(Throwable failure) {
    run.failedWithOtherKeys = true;
    return fail(failure);
  }

  @Override
  public CompletableFuture<?> giveUp() {
    if (ended.compareAndSet(false, true)) {
      run.cancel();
    }
    return resultHandled;
  }

  @Override
  public CompletableFuture<?> whenUnneeded() {
    CompletableFuture<Boolean> unneeded = new CompletableFuture<>();
    attempt.supervisor.completeWhenUnneeded(attempt, unneeded);
    return unneeded;
  }

  @Override
  public void deferFill(Duration delay) {
    run.releasePermit();
    attempt.supervisor.deferFill(attempt, delay.toNanos());
  }

  @SuppressWarnings("unchecked") // V is Object in every cache that stores values through a Grant.
  private V cast(Object value) {
    return (V) value;
  }
}
