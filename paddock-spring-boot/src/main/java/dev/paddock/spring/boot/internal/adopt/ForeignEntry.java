/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.load.Permits;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A key that a caller did not find in a {@link ForeignCache}.
 *
 * <p>A waiter may not find the value that it has waited for. If another process loaded it, the
 * cache may be local, so the waiter shares a load within this process. If this process loaded it,
 * the value is another tenant's or was not kept, so the waiter loads as it would without Paddock.
 */
final class ForeignEntry extends IndirectEntry {
  /**
   * Outlasts a waiter's longest poll, which would otherwise take the lease as if none had loaded.
   */
  private static final Duration SIGNAL_TIME = Duration.ofSeconds(2);

  private final ForeignCache foreign;
  private final Object key;
  private final byte[] engineKey;

  /** Whether the loader is the cache's own {@code get(key, Callable)}, which stores the value. */
  private final boolean sync;

  private final long missMillis = System.currentTimeMillis();
  private final long missNanos = System.nanoTime();

  /** The signal of a load that had ended before this miss. */
  private byte @Nullable [] outdated;

  /** Completes if the claim waits. Null unless it is this caller's first, and goes to Redis. */
  private @Nullable CompletableFuture<?> firstWait;

  private boolean claimed;
  private boolean inProcess;
  private boolean alone;

  ForeignEntry(ForeignCache foreign, Object key, byte[] engineKey, boolean sync) {
    super(
        foreign.adopted(),
        foreign.store().route(),
        List.of(foreign.store(), ByteBuffer.wrap(engineKey)));
    this.foreign = foreign;
    this.key = key;
    this.engineKey = engineKey;
    this.sync = sync;
    this.inProcess = foreign.habits().seemsLocal();
  }

  /** The commands go to the pool, so the engine's timeout applies, not the client's longer one. */
  @Override
  CompletableFuture<Claim.Answer> claim(Claimant claimant) {
    Coordinator coordinator = cache.coordinator();
    Claim claim =
        inProcess
            ? coordinator.claimInProcess(engineKey, true, claimant)
            : outdated == null
                ? coordinator.claim(engineKey, true, null, claimant)
                : coordinator.claimInPlaceOf(engineKey, outdated, claimant);
    firstWait = claimed || inProcess ? null : claim.waiting();
    claimed = true;
    return claim.answer();
  }

  /** A prompt first claim would have found the signal of any load that ended after the miss. */
  @Override
  boolean isStillMissing() {
    return firstWait != null
        && !firstWait.isDone()
        && System.nanoTime() - missNanos < SIGNAL_TIME.toNanos() / 2;
  }

  @Override
  boolean isOutage(Grant grant) {
    boolean outage = !inProcess && grant.isDegraded();
    if (outage) {
      foreign.suspectOutage();
    }
    return outage;
  }

  @Override
  CompletableFuture<Boolean> mayStore() {
    return completedFuture(true);
  }

  @Override
  Cache.@Nullable ValueWrapper readAgain() {
    try {
      return foreign.read(key);
    } catch (RuntimeException e) {
      return null;
    }
  }

  @Override
  @Nullable Object afterSignal(
      byte[] signal, Supplier<@Nullable Object> loader, Claimant claimant) {
    Cache.ValueWrapper found = readAgain();
    // Clocks that disagree cost at most one more wait or one more load.
    if (found == null
        && !inProcess
        && outdated == null
        && CacheHabits.millisOf(signal) <= missMillis) {
      outdated = signal;
      return get(loader, claimant);
    }
    boolean remote = foreign.habits().onSignal(signal, found != null);
    if (found != null) {
      return found.get();
    }
    if (remote && !inProcess) {
      inProcess = true;
      throw new UnstoredResult(null);
    }
    alone = true;
    return Permits.<@Nullable Object>call(engine(), loader);
  }

  @Override
  CompletableFuture<Grant.Fill> announce(Grant grant) {
    return grant.fill(foreign.habits().newSignal(), SIGNAL_TIME);
  }

  @Override
  void remove() {
    foreign.undo(key);
  }

  @Override
  public void store(Runnable put) {
    if (alone) {
      put.run();
    } else if (sync) {
      super.store(this::confirm);
    } else if (foreign.defersPuts()) {
      super.store(() -> putAtCommit(put));
    } else {
      super.store(
          () -> {
            if (!AdoptedLoad.fills(id(), fill -> ((IndirectFill) fill).store(put))) {
              put.run();
            }
          });
    }
  }

  /** Synchronizations run in the order in which they were registered. */
  private void putAtCommit(Runnable put) {
    put.run();
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            confirm();
          }
        });
  }

  private void confirm() {
    AdoptedLoad.fills(id(), fill -> ((IndirectFill) fill).confirm());
  }
}
