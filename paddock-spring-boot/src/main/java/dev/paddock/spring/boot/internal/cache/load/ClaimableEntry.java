/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.internal.cache.adopt.miss.UncommittedLoad;
import dev.paddock.spring.boot.internal.cache.ImmutableValues;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A key whose value the application stores, while a {@link ClaimLoop} decides who loads it. */
public abstract class ClaimableEntry implements ProtectedEntry, AppKey<Object> {
  private final Protector protector;
  private final Object keyId;
  private final boolean failsAfterMaxWait;
  protected volatile SharingScope sharingScope;

  private boolean transactionHoldsLease;

  /** Whether the value is put without a lease, because the transaction holds too many leases. */
  private boolean putsWithoutLease;

  protected ClaimableEntry(
      Protector protector, Object keyId, boolean failsAfterMaxWait, SharingScope sharingScope) {
    this.protector = protector;
    this.keyId = keyId;
    this.failsAfterMaxWait = failsAfterMaxWait;
    this.sharingScope = sharingScope;
  }

  /** Returns a key's ID in this process, which annotated methods and cache-aside calls share. */
  public static Object idOf(Object store, byte[] engineKey) {
    return List.of(store, ByteBuffer.wrap(engineKey));
  }

  /** Returns the cached value that is being refreshed early, or null after a miss. */
  protected @Nullable Hit<Object> hitToRefresh() {
    return null;
  }

  /** Returns whether a put made now is known not to wait for a commit. */
  protected boolean putsImmediately() {
    return false;
  }

  protected abstract ResultStorer storerForGrantedLoad(ActiveLoad load);

  @Override
  public @Nullable Object getOrLoad(
      ClaimLoop.Loader<Object, RuntimeException> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent) {
    return newClaimLoop(caller, parent).get(loader);
  }

  /** Prepares the loop of a blocking caller. */
  public ClaimLoop<Object> newClaimLoop(Supplier<Claimant> caller, @Nullable ActiveLoad parent) {
    transactionHoldsLease = ExpectedPut.keepOrEndDeferredLoad(keyId);
    boolean full = storesAtCommit() && ExpectedPut.hasMaxDeferredPuts();
    putsWithoutLease = full && sharingScope == SharingScope.FLEET;
    sharingScope = transactionHoldsLease || full ? SharingScope.CALLER : sharingScope;
    return new ClaimLoop<>(this, caller, parent, hitToRefresh());
  }

  @Override
  public CompletableFuture<@Nullable Object> getOrLoadAsync(
      Function<ActiveLoad, CompletableFuture<@Nullable Object>> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent,
      CompletableFuture<?> cancelled) {
    Hit<Object> hit = hitToRefresh();
    // Skip the early refresh if the caller holds a connection, as a reactive transaction does.
    return hit != null && caller.get().holdsDbConnection()
        ? CompletableFuture.<@Nullable Object>completedFuture(hit.value())
        : new ClaimLoop<>(this, caller, parent, hit).getAsync(loader, cancelled);
  }

  @Override
  public ResultStorer newResultStorer(ActiveLoad load) {
    if (load.isGranted()) {
      return storerForGrantedLoad(load);
    }
    if (transactionHoldsLease) {
      return newSynchronousStorer(put -> ExpectedPut.replaceDeferredValue(keyId, put));
    }
    // If protection was switched off during the wait, put the value as plain Spring would.
    boolean plain =
        putsWithoutLease
            || (sharingScope == SharingScope.FLEET && protector.unprotectedMode() != null);
    return newSynchronousStorer(plain ? Runnable::run : put -> {});
  }

  /**
   * Holds the whole put, which would also store the changes that the outer method goes on to make.
   * A result that can change is therefore held only while Spring would hold it too, for a commit.
   */
  @Override
  public void holdNestedPut(ActiveLoad outer, SharedLoad.ResultPut put, @Nullable Object result) {
    if (ImmutableValues.isImmutable(result)) {
      outer.holdDeferrableNestedPut(() -> put.put(result), CacheTransaction.watchForRollback());
    } else if (storesAtCommit() && TransactionSynchronizationManager.isSynchronizationActive()) {
      outer.holdDeferrableNestedPut(() -> put.put(result), CacheTransaction.watchForEnd());
    }
  }

  @Override
  public void putWithoutLease(Runnable put) {
    UncommittedLoad.beforePlainPut(this);
    put.run();
  }

  @Override
  public final boolean revokeLeasesIfEvicted() {
    return CommitRevocations.revokeIfEvicted(protector, engineKey());
  }

  @Override
  public final boolean wasEvictedByCaller() {
    return ThreadEvictions.cover(engineKey());
  }

  @Override
  public final void onRollback(Supplier<CompletableFuture<?>> step) {
    CacheTransaction.onRollback(keyId, step);
  }

  protected static ResultStorer newSynchronousStorer(Consumer<Runnable> store) {
    return put -> {
      store.accept(put);
      return completedFuture(true);
    };
  }

  protected static @Nullable Found<Object> toFound(Cache.@Nullable ValueWrapper wrapper) {
    return wrapper == null ? null : new Found<>(wrapper.get());
  }

  @Override
  public final Object id() {
    return keyId;
  }

  @Override
  public final Protector protector() {
    return protector;
  }

  @Override
  public final SharingScope sharingScope() {
    return sharingScope;
  }

  @Override
  public final boolean failsAfterMaxWait() {
    return failsAfterMaxWait;
  }
}
