/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.LoadFailedException;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.AppKey.SharingScope;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.internal.cache.adopt.miss.UncommittedLoad;
import dev.paddock.internal.cache.aside.AsideKey.StoreUnavailableException;
import dev.paddock.internal.cache.aside.AsideKey.WriteTiming;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads one key of a call, and prepares a {@link ClaimLoop} to load or refresh it. */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class AsideRead<V> {
  private enum Next {
    RETURN_HIT,
    /** This thread is already loading the key, so the inner loader runs and nothing is stored. */
    LOAD_NESTED,
    LOAD_WITHOUT_LEASE,
    CLAIM
  }

  private final AsideKey<V> key;
  private final Protector protector;

  /** The loader's class, which identifies the call site. */
  private final Class<?> callSite;

  private AppKey.@Nullable Hit<V> dueHit;

  /**
   * Whether the first read was a real miss rather than an error. After an error, the loaded value
   * is not written, because hand-written code would not write it either.
   */
  private boolean firstReadMissed;

  /** The fill of a load that {@link ActiveLoad#fillsWithOthers}, which its bulk read awaits. */
  private @Nullable CompletableFuture<Fill> fillWithOthers;

  AsideRead(AsideKey<V> key, Class<?> callSite) {
    this.key = key;
    this.protector = key.protector();
    this.callSite = callSite;
  }

  <E extends Exception> @Nullable V get(ValueLoader<? extends V, E> loader) throws E {
    V found = ActiveLoad.isReloadingKey(key::id) ? null : readUnlessUnavailable();
    return switch (decide(found)) {
      case RETURN_HIT -> found;
      case LOAD_NESTED -> key.load(loader);
      case LOAD_WITHOUT_LEASE -> storeWithoutLease(loader.load());
      case CLAIM -> loadOrWait(loader);
    };
  }

  /** Like {@link #get}, but leaves the load to a bulk read, which may have read the key already. */
  KeyRead<V> readForPage(boolean unavailable) {
    V found = ActiveLoad.isReloadingKey(key::id) ? null : readUnlessPrefetched(unavailable);
    return switch (decide(found)) {
      case RETURN_HIT -> new KeyRead.Hit<>(found);
      case LOAD_NESTED -> new KeyRead.Unprotected<>(_ -> {});
      case LOAD_WITHOUT_LEASE -> new KeyRead.Unprotected<>(this::storeWithoutLease);
      case CLAIM -> new KeyRead.Claimed<>(newClaimLoop(), load -> value -> tryStore(load, value));
    };
  }

  private @Nullable V readUnlessPrefetched(boolean unavailable) {
    if (key.prefetched != null) {
      return key.prefetched.value();
    }
    return unavailable ? missBecauseUnavailable() : readUnlessUnavailable();
  }

  private CompletableFuture<Boolean> tryStore(ActiveLoad load, @Nullable V value) {
    store(load, value);
    if (fillWithOthers != null) {
      return fillWithOthers.thenApply(_ -> !load.hasFillFailed());
    }
    return completedFuture(
        !firstReadMissed || (key.earlierRedisFailure() == null && !key.foundStoreUnavailable));
  }

  private Next decide(@Nullable V found) {
    boolean hit = key.isHit(found);
    protector.onRead(key.engineKey(), hit);
    if (found != null && hit) {
      dueHit = refreshCandidate(found);
      return dueHit == null ? Next.RETURN_HIT : Next.CLAIM;
    }
    key.valueRejectedByPolicy = found;
    key.checkTimeToLive();
    if (isLoadingOnThisThread()) {
      return Next.LOAD_NESTED;
    }
    firstReadMissed = key.sharingScope == SharingScope.FLEET;
    if (ActiveLoad.skipsProtection(protector)) {
      return Next.LOAD_WITHOUT_LEASE;
    }
    if (firstReadMissed ? !mayTakeLease() : !key.engineStoresValue()) {
      key.sharingScope = SharingScope.CALLER;
    } else {
      key.cancelFillAtCommit();
    }
    return Next.CLAIM;
  }

  private @Nullable V storeWithoutLease(@Nullable V value) {
    AsideValue<V> result = firstReadMissed ? key.toStorable(value) : null;
    if (result != null) {
      UncommittedLoad.beforePlainPut(key);
      result.write();
    }
    return value;
  }

  private boolean mayTakeLease() {
    WriteTiming timing = key.writeTiming();
    return timing == WriteTiming.IMMEDIATE
        || (timing == WriteTiming.AT_COMMIT && !key.isAtDeferredFillLimit());
  }

  private boolean isLoadingOnThisThread() {
    return ActiveLoad.findEnclosingLoad(key.id(), ActiveLoad.current()) != null;
  }

  private AppKey.@Nullable Hit<V> refreshCandidate(V hit) {
    EarlyRefresher refresher = protector.earlyRefresher();
    if (refresher == null
        || !key.engineStoresValue()
        || isLoadingOnThisThread()
        || ActiveLoad.isDeeplyNested()
        || !refresher.isDue(key.engineKey(), callSite, key.isInTransaction())) {
      return null;
    }
    try {
      AsideValue<V> stored = key.toStorable(hit);
      return stored == null ? null : new AppKey.Hit<>(hit, key.encode(hit), stored.timeToLive());
    } catch (RuntimeException e) {
      return null;
    }
  }

  private @Nullable V readUnlessUnavailable() {
    try {
      return key.<@Nullable V>withCircuitBreaker(() -> {
        awaitPendingWrites();
        return key.read();
      });
    } catch (StoreUnavailableException e) {
      return missBecauseUnavailable();
    }
  }

  private @Nullable V missBecauseUnavailable() {
    key.foundStoreUnavailable = true;
    key.sharingScope = SharingScope.PROCESS_IN_OUTAGE;
    protector.suspectOutage();
    return null;
  }

  /** Waits for this process's pending writes of the key, so that the old value is not read. */
  private void awaitPendingWrites() {
    WriteSequencer writes = protector.writeSequencer();
    if (writes.isIdle()) {
      return;
    }
    WriteSequencer.Pending pending =
        key.<WriteSequencer.@Nullable Pending>send(
            () -> writes.pending(key.engineKey()), write -> write == null || write.isDone());
    RuntimeException outage = key.earlierRedisFailure();
    if (outage != null) {
      throw outage;
    }
    if (pending != null && !pending.whenSettled().join()) {
      throw new StoreUnavailableException();
    }
  }

  private ClaimLoop<V> newClaimLoop() {
    // A loader has no arguments to compare.
    Supplier<Claimant> caller = () -> key.claimant().withInvocation(callSite, List.of());
    return new ClaimLoop<>(key, caller, ActiveLoad.current(), dueHit);
  }

  private <E extends Exception> @Nullable V loadOrWait(ValueLoader<? extends V, E> loader)
      throws E {
    try {
      return newClaimLoop()
          .<E>get(load -> {
            V value = load.<@Nullable V, E>run(() -> key.load(loader));
            load.markMethodFinished();
            load.markMethodReturned();
            store(load, value);
            return value;
          });
    } catch (ClaimLoop.SharedFailureException shared) {
      throw AsideRead.<E>unwrap(shared, protector);
    }
  }

  /** Returns another caller's failure as the loader's exception, or throws if it cannot be one. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The call site is the same.
  static <E extends Exception> E unwrap(
      ClaimLoop.SharedFailureException shared, Protector protector) {
    Duration backoff = protector.configuration().coolDown();
    if (shared.failure() instanceof RuntimeException
        || (backoff.isZero() && shared.failure() instanceof Exception)) {
      return (E) shared.failure();
    }
    throw new LoadFailedException(
        "a load of the key failed a moment ago", shared.failure(), backoff);
  }

  private void store(ActiveLoad load, @Nullable V value) {
    AsideValue<V> result = key.toStorable(value);
    if (result == null) {
      return;
    }
    if (!load.isGranted()) {
      load.skip();
      if (firstReadMissed
          && (key.sharingScope == SharingScope.CALLER || key.unprotectedMode() != null)) {
        result.write();
      }
    } else if (load.followsEviction() && key.writeTiming() == WriteTiming.AT_COMMIT) {
      // The transaction has queued an eviction of the key, so queue this write behind it. A value
      // that was stored now would be deleted at the commit.
      result.write();
    } else if (load.changedItsKey()) {
      // The loader's own write may have revoked the lease. Write the result anyway, as hand-written
      // code would.
      key.runIgnoringOutage(result::write);
    } else if (key.engineStoresValue()) {
      fill(load, result);
    } else {
      // Overwrite a stored value only if it may be outdated: by the caller's own change, or because
      // it comes from the first load after a write.
      boolean overwrites = load.grant().isUnshared() || load.grant().isSecondLoad();
      load.writeAndNotify(overwrites ? result::tryOverwrite : result::writeIfAbsent);
    }
  }

  private void fill(ActiveLoad load, AsideValue<V> result) {
    byte[] bytes = result.trySerialize();
    if (bytes == null) {
      return;
    }
    key.writer().beforeFill(bytes);
    Supplier<Fill> fill =
        () -> load.fill(bytes, result.timeToLive(), completedFuture(true), true).join();
    if (firstReadMissed && key.writeTiming() == WriteTiming.AT_COMMIT) {
      load.deferUntilCommit();
      key.fillAtCommit(
          load,
          () -> {
            var _ = fill.get();
          });
      return;
    }
    if (load.fillsWithOthers()) {
      fillWithOthers = load.fill(bytes, result.timeToLive(), completedFuture(true), false);
      return;
    }
    Fill outcome = fill.get();
    if (!firstReadMissed || key.earlierRedisFailure() != null) {
      return;
    }
    if (outcome == Fill.UNPROTECTED) {
      // The load got no lease, perhaps because of an ACL, so write with the application's client.
      result.writeIfAbsent();
    } else if (outcome == Fill.REFUSED && !Thread.currentThread().isInterrupted()) {
      key.runIgnoringOutage(key::throwIfWrongType);
    }
  }
}
