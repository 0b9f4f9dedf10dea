/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.RawValues;
import dev.paddock.spi.AcquireReply.Reason;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.ReadReply;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A run whose caller loads outside the engine. */
public final class GrantedLoad<K, V> implements Grant {
  private final LoadRun<K, V> run;
  private final LoadAttempt<K, V> attempt;
  private final Executor scope = LoadStack.currentScope();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicReference<CompletableFuture<?>> ownWrites =
      new AtomicReference<>(completedFuture(true));

  private final GrantObserver observer;
  private final CompletableFuture<@Nullable FillOutcome> settled;
  private volatile @Nullable Duration filledFor;

  GrantedLoad(LoadRun<K, V> run, GrantObserver observer) {
    this.run = run;
    this.attempt = requireNonNull(run.attempt);
    this.observer = observer;
    this.settled =
        attempt.settled.whenComplete(
            (outcome, never) ->
                observer.ended(FillWriter.isProof(outcome), filledFor, attempt.loadNanos()));
  }

  /** The key as it was claimed. */
  public KeyRange key() {
    return KeyRange.key((byte[]) run.key());
  }

  /** Whether this is a load of the given cache's engine that has not ended. */
  public boolean isOpenIn(CacheParts<?, ?> cache) {
    return attempt.belongsTo(cache) && !ended.get();
  }

  /** Whether this process has left the key alone since the load began. */
  public boolean isCurrent() {
    // Not by its stamp, which the other keys of a large transaction share.
    return !(attempt.detached || attempt.forgotten) || attempt.flight.isJoinable();
  }

  /** Notes that its caller has found a value, and will not run its method. */
  public void avoided() {
    attempt.avoided = true;
  }

  /** Keeps new callers from joining the other loads of its key in this process. */
  public void detachOthers() {
    attempt.flight.detachOthers();
    attempt.ignoreOneChange();
  }

  /** The owner of its lease, or null if it has none. */
  public @Nullable String owner() {
    return attempt.owner();
  }

  /** The epoch of its lease, if it has an {@link #owner}. */
  public long epoch() {
    return attempt.epoch();
  }

  /** Holds the fill back until a write that the load itself has made ends. */
  public void fillAfter(CompletableFuture<?> write) {
    ownWrites.updateAndGet(before -> CompletableFuture.allOf(before, write));
  }

  @Override
  public boolean isStorable() {
    return isCurrent() && (attempt.storable || attempt.store.isOutage());
  }

  @Override
  public boolean isDegraded() {
    return attempt.store.isOutage();
  }

  @Override
  public boolean hasOldValueExpired() {
    return observer.hasOldValueExpired();
  }

  @Override
  public boolean isConfirming() {
    return attempt.reason == Reason.CONFIRMATION;
  }

  @Override
  public boolean isInDoubt() {
    return attempt.flight.mode == FlightMode.OWN;
  }

  @Override
  public boolean followsUnseenDelete() {
    return attempt.reason == Reason.UNSEEN_DELETE;
  }

  @Override
  public boolean wasStoredUnderLease() {
    return owner() != null && attempt.settled.getNow(null) == FillOutcome.STORED;
  }

  @Override
  public CompletableFuture<Boolean> findsDifferentValue(byte[] bytes) {
    return attempt
        .readAgain()
        .thenApply(
            reply ->
                reply instanceof ReadReply.Found found
                    ? !Arrays.equals(RawValues.bytes(found.entry().payload()), bytes)
                    : reply == null);
  }

  @Override
  public Executor scope() {
    return scope;
  }

  @Override
  public CompletableFuture<Fill> fill(byte[] bytes, @Nullable Duration timeToLive) {
    if (!observer.accepts(bytes)) {
      return skip().thenApply(skipped -> Fill.SKIPPED);
    }
    if (!ended.compareAndSet(false, true)) {
      return completedFuture(Fill.SKIPPED);
    }
    filledFor = timeToLive;
    V payload = cast(RawValues.payload(bytes, timeToLive));
    return requireNonNull(ownWrites.get())
        .thenCompose(
            written -> {
              run.endGranted(payload, null);
              return settled.thenApply(this::describe);
            });
  }

  private Fill describe(@Nullable FillOutcome outcome) {
    if (FillWriter.isProof(outcome)) {
      return outcome == FillOutcome.SUPERSEDED ? Fill.SUPERSEDED : Fill.STORED;
    }
    if (outcome == FillOutcome.INVALIDATED || !attempt.isCurrent()) {
      return Fill.REFUSED;
    }
    return attempt.storable
        ? Fill.FAILED
        : attempt.store.isOutage() ? Fill.UNPROTECTED : Fill.SKIPPED;
  }

  @Override
  public CompletableFuture<?> skip() {
    if (ended.compareAndSet(false, true)) {
      run.skipCaching();
      run.endGranted(null, null);
    }
    return settled;
  }

  @Override
  public CompletableFuture<?> fail(Throwable failure) {
    if (ended.compareAndSet(false, true)) {
      run.endGranted(null, failure);
    }
    return settled;
  }

  @Override
  public CompletableFuture<?> giveUp() {
    if (ended.compareAndSet(false, true)) {
      run.giveUp();
    }
    return settled;
  }

  @Override
  public CompletableFuture<?> unawaited() {
    CompletableFuture<Boolean> unawaited = new CompletableFuture<>();
    attempt.supervisor.whenUnawaited(attempt, unawaited);
    return unawaited;
  }

  @Override
  public void releaseEarly() {
    attempt.supervisor.releaseEarly(attempt);
  }

  @Override
  public void defer(Duration delay) {
    run.releasePermit();
    attempt.supervisor.deferFill(attempt, delay.toNanos());
  }

  @SuppressWarnings("unchecked") // Only caches of plain objects share the results of claims.
  private V cast(Object value) {
    return (V) value;
  }
}
