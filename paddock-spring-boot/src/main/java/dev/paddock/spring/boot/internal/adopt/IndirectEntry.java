/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.load.Outcome;
import dev.paddock.spring.boot.internal.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * A missing key whose value the engine never sees. The engine grants its loads under a key of its
 * own, and stores only a short-lived signal there. Each caller reads and writes the value through
 * the application's code on its own thread, so no value can reach another tenant.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
abstract class IndirectEntry implements ProtectedEntry {
  /** The start of the engine's keys. */
  static final String PREFIX = "pdk:adopted:signal:";

  final AdoptedCache cache;
  private final FactoryRoute route;
  private final Object id;
  private volatile @Nullable AdoptedLoad load;

  IndirectEntry(AdoptedCache cache, FactoryRoute route, Object id) {
    this.cache = cache;
    this.route = route;
    this.id = id;
  }

  abstract CompletableFuture<Claim.Answer> claim(Claimant claimant);

  /** Whether Redis failed to answer the claim, so that another read could cost a second timeout. */
  abstract boolean isOutage(Grant grant);

  /** Whether the grant proves that no load has stored the value since the caller's miss. */
  boolean isStillMissing() {
    return false;
  }

  /** Completes with false if a value that this thread now loads must not be stored. */
  abstract CompletableFuture<Boolean> mayStore();

  /** Reads the application's cache. A failure is a miss, like the caller's first read. */
  abstract Cache.@Nullable ValueWrapper readAgain();

  /** Removes a value that was stored under a revoked lease. */
  abstract void remove();

  /** Ends a load with the signal that its waiters get in place of the value. */
  abstract CompletableFuture<Grant.Fill> announce(Grant grant);

  /** Answers a caller whose wait has ended with another load's signal. */
  @Nullable Object afterSignal(
      byte[] signal, Supplier<@Nullable Object> loader, Claimant claimant) {
    Cache.ValueWrapper found = readAgain();
    if (found == null) {
      throw new UnstoredResult(null);
    }
    return found.get();
  }

  @Override
  public @Nullable Object get(Supplier<@Nullable Object> loader, Claimant claimant) {
    CompletableFuture<Claim.Answer> answer = claim(claimant);
    Claim.await(answer);
    if (answer.isCompletedExceptionally() || !(answer.join() instanceof Grant grant)) {
      return afterSignal(ClaimAnswers.bytes(answer, cache), loader, claimant);
    }
    IndirectFill fill = new IndirectFill(this, grant, mayStore());
    AdoptedLoad mine = new AdoptedLoad(id, route, fill);
    load = mine;
    Throwable failure = null;
    try {
      Cache.ValueWrapper found = isOutage(grant) || isStillMissing() ? null : readAgain();
      if (found == null) {
        return loader.get();
      }
      // The engine cannot see the values, so it also grants loads of keys that have one.
      fill.announce();
      return found.get();
    } catch (Throwable e) {
      failure = e;
      throw e;
    } finally {
      if (failure instanceof Outcome.Failure && Thread.currentThread().isInterrupted()) {
        grant.giveUp();
      }
      mine.finish(failure).join();
    }
  }

  @Override
  public final CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, Claimant claimant) {
    throw new UnsupportedOperationException("a waiter must read the value on its own thread");
  }

  @Override
  public void store(Runnable put) {
    AdoptedLoad granted = load;
    if (granted == null) {
      AdoptedLoad.replaceValue(id, put);
    } else {
      granted.capture(put);
    }
  }

  @Override
  public final Object id() {
    return id;
  }

  @Override
  public final dev.paddock.Cache<?, ?> engine() {
    return cache.engine();
  }

  @Override
  public final @Nullable Grant grant() {
    AdoptedLoad granted = load;
    return granted == null ? null : granted.grant();
  }

  @Override
  public final boolean isHeldByThisThread() {
    return AdoptedLoad.isStillOpen(id);
  }

  @Override
  public final CompletableFuture<Boolean> wasRefused() {
    AdoptedLoad last = load;
    return last == null ? completedFuture(false) : last.wasRefused();
  }

  @Override
  public final boolean isUnambiguous() {
    return false;
  }

  @Override
  public final byte @Nullable [] snapshot(Object value) {
    return null;
  }

  @Override
  public final @Nullable Object restore(byte[] snapshot) {
    return null;
  }
}
