/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.Cache;
import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.CacheConfiguration;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.aside.AsideFill.Reason;
import dev.paddock.internal.aside.AsideKey.Timing;
import dev.paddock.internal.aside.AsideKey.Unavailable;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Refreshes;
import dev.paddock.internal.claim.Writes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * One get: the application's own read and, after a miss, a claim. The engine decides who waits and
 * who loads. A caller that no load has served after two claims runs its own loader.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class AsideRead<V, E extends Exception> {
  private static final int ATTEMPTS = 2;

  private final AsideKey<V> key;
  private final Coordinator coordinator;
  private final CacheConfiguration<?, ?> config;
  private final @Nullable Duration timeToLive;
  private final ValueLoader<? extends V, E> loader;
  private final Class<?> callSite;

  /** Whether Redis is of no use for this key, so that only this process shares its load. */
  private boolean inProcess;

  /** Stored bytes that deserialize to null, which the application would overwrite. */
  private byte @Nullable [] empty;

  AsideRead(
      AsideKey<V> key,
      Cache<?, ?> engine,
      @Nullable Duration timeToLive,
      ValueLoader<? extends V, E> loader) {
    this.key = key;
    this.coordinator = Coordinator.of(engine);
    this.config = engine.configuration();
    this.timeToLive = key.timeToLive(timeToLive);
    this.loader = () -> key.load(loader);
    this.callSite = loader.getClass();
  }

  @Nullable V get() throws E {
    V found = key.isRefreshingHere() ? null : read();
    coordinator.onRead(key.engineKey(), found != null);
    if (found != null) {
      Refreshes refreshes = key.isDirect() ? coordinator.refreshes() : null;
      return refreshes != null && isDue(refreshes) ? refresh(refreshes, found) : found;
    }
    if (timeToLive != null) {
      // Only now, because a computed TTL may have run out while the value is still there.
      AsideFront.checked(timeToLive);
    }
    if (key.isLoadingHere()) {
      return loader.load();
    }
    if (!inProcess && key.timing() == Timing.UNKNOWN) {
      V value = loadUncached();
      if (value != null) {
        key.write(value, timeToLive);
      }
      return value;
    }
    key.dropFillAtCommit();
    return inProcess && !key.isDirect() ? loadUncached() : share();
  }

  private boolean isDue(Refreshes refreshes) {
    return !key.isLoadingHere()
        && refreshes.isDue(key.engineKey(), callSite, key.isInTransaction());
  }

  /** Without Paddock this call would have hit, so nothing that goes wrong here reaches it. */
  private V refresh(Refreshes refreshes, V hit) {
    try {
      byte[] bytes = key.encode(hit);
      Claim claim =
          key.claimRefresh(
              () -> refreshes.claim(key.engineKey(), bytes, timeToLive, true, claimant(0)));
      V value =
          Claim.await(claim.answer()).join() instanceof Grant grant
              ? new AsideFill<>(key, timeToLive).load(grant, loader, Reason.REFRESH)
              : null;
      return value == null ? hit : value;
    } catch (VirtualMachineError e) {
      throw e;
    } catch (Throwable e) {
      // The engine has reported a failed load.
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      return hit;
    }
  }

  private @Nullable V read() {
    try {
      return key.<@Nullable V>guarded(
          () -> {
            awaitOwnWrites();
            return key.read();
          });
    } catch (Unavailable e) {
      inProcess = true;
      return null;
    }
  }

  /** Redis may still hold a value that this process has failed to delete or replace. */
  private void awaitOwnWrites() {
    Writes writes = coordinator.writes();
    if (writes.isIdle()) {
      return;
    }
    Writes.Pending pending =
        key.<Writes.@Nullable Pending>send(
            () -> writes.pending(key.engineKey()), write -> write == null || write.isDone());
    RuntimeException outage = key.outage();
    if (outage != null) {
      throw outage;
    }
    if (pending != null && !pending.settled().join()) {
      throw new Unavailable();
    }
  }

  private @Nullable V share() throws E {
    boolean waits = !key.isChangedInTransaction();
    // An extra claim tells the engine that waiting for this key is futile.
    int claims = config.adaptiveWaiting() ? ATTEMPTS + 1 : ATTEMPTS;
    for (int attempt = 0; attempt < claims; attempt++) {
      CompletableFuture<Claim.Answer> ended = claim(attempt, waits);
      if (ended.isCancelled()) {
        break;
      }
      Claim.Answer answer;
      try {
        answer = ended.join();
      } catch (CompletionException e) {
        throwIfConfigured(e.getCause());
        if (e.getCause() instanceof LoadFailedException) {
          // The next load may well succeed, and then it serves everybody.
          continue;
        }
        break;
      }
      if (answer instanceof Grant grant) {
        return load(grant);
      }
      V shared = answer instanceof Claim.Value value ? copy(value.bytes()) : null;
      if (shared != null) {
        return shared;
      }
    }
    return loadUncached();
  }

  private CompletableFuture<Claim.Answer> claim(int attempt, boolean waits) {
    Claimant caller = claimant(attempt);
    Claim claim =
        key.send(
            () ->
                inProcess
                    ? coordinator.claimInProcess(key.engineKey(), true, caller)
                    : coordinator.claim(key.engineKey(), true, empty, caller),
            sent -> sent.answer().isDone());
    if (!waits) {
      claim.waiting().thenRun(() -> claim.answer().cancel(false));
    }
    return Claim.await(claim.answer());
  }

  /** Each call site has a loader class of its own, so load times are compared by that. */
  private Claimant claimant(int awaitedLoads) {
    Claimant caller = key.claimant();
    return new Claimant(
        callSite,
        caller.holdsConnection(),
        caller.waitedNanos(),
        awaitedLoads,
        awaitedLoads >= ATTEMPTS,
        caller.holdsLock(),
        caller.observer());
  }

  /** Paddock's own exceptions reach only applications that have configured what causes them. */
  private void throwIfConfigured(@Nullable Throwable failure) {
    if (failure instanceof LoadFailedException failed && !config.coolDown().isZero()) {
      throw failed.getCause() instanceof RuntimeException original ? original : failed;
    }
    if ((failure instanceof TooManyLoadsException && config.loadLimit() != null)
        || (failure instanceof FillTimeoutException && key.hasMaxWait())) {
      throw (RuntimeException) failure;
    }
  }

  /** Returns this caller's own instance of another's value, or null if it has to load. */
  private @Nullable V copy(byte[] bytes) {
    if (!key.isDirect()) {
      return new AsideFill<>(key, timeToLive).readAgain();
    }
    try {
      V value = key.decode(bytes);
      empty = value == null ? bytes : null;
      return value;
    } catch (RuntimeException e) {
      // The caller's own read was a miss, so without Paddock it would never see these bytes.
      return null;
    }
  }

  private @Nullable V load(Grant grant) throws E {
    AsideFill<V> fill = new AsideFill<>(key, timeToLive);
    // The engine cannot see such values, so it grants loads of keys that have one.
    V found = key.isDirect() ? null : fill.readAgain(grant);
    return found != null
        ? found
        : fill.load(grant, loader, inProcess ? Reason.OUTAGE : Reason.MISS);
  }

  /** Loads within the load limit, and neither shares nor stores the result. */
  private @Nullable V loadUncached() throws E {
    Grant permit = config.loadLimit() == null ? null : permit();
    try {
      return new RunningLoad<V>(key.id(), false)
          .run(permit == null ? Runnable::run : permit.scope(), loader);
    } finally {
      if (permit != null) {
        permit.skip(null);
      }
    }
  }

  /** Returns null if the engine is closed, and so limits nothing. */
  private @Nullable Grant permit() {
    Claimant caller = new Claimant(null, key.claimant().holdsConnection(), 0, false);
    CompletableFuture<Claim.Answer> answer =
        Claim.await(coordinator.acquirePermit(true, caller).answer());
    if (answer.isCancelled()) {
      throw new PaddockInterruptedException("interrupted while waiting for a load permit", null);
    }
    try {
      return answer.join() instanceof Grant grant ? grant : null;
    } catch (CompletionException e) {
      if (e.getCause() instanceof TooManyLoadsException
          || e.getCause() instanceof FillTimeoutException) {
        throw (RuntimeException) e.getCause();
      }
      return null;
    }
  }
}
