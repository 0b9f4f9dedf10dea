/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.internal.OptionWording;
import dev.paddock.internal.RetryingStoreOpener;
import dev.paddock.internal.async.NoOpSubscription;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireRequest;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.ChangeLogRequest;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.internal.cache.protocol.KeyPage;
import dev.paddock.internal.cache.protocol.LazyStoreFactory;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.PermitListener;
import dev.paddock.internal.cache.protocol.PermitReply;
import dev.paddock.internal.cache.protocol.PermitRequest;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A proxy for a store that is being opened in the background, with retries. Operations wait for the
 * first attempt to end. If that attempt fails, operations fail immediately and without effect until
 * the store is open. Thread-safe.
 */
public final class DeferredStore implements FillStore {
  private final RetryingStoreOpener<FillStore> opener;
  private final Environment env;
  private final boolean isAdoptedView;
  private final MarkerStore markers = new DeferredMarkers();

  private DeferredStore(
      RetryingStoreOpener<FillStore> opener, Environment env, boolean isAdoptedView) {
    this.isAdoptedView = isAdoptedView;
    this.opener = opener;
    this.env = env;
  }

  /**
   * Opens a store and returns it. If that fails, returns a proxy that keeps retrying. A {@link
   * LazyStoreFactory} always gets a proxy, which opens the store on demand.
   */
  public static FillStore open(StoreFactory factory, Environment env, StoreOptions options) {
    OptionWording wording = OptionWording.current();
    RetryingStoreOpener<FillStore> opening =
        new RetryingStoreOpener<>(
            env,
            () -> wording.withRewordedErrors(() -> factory.open(env, options)),
            FillStore::close);
    String meanwhile = wording.outageDescription();
    if (factory instanceof LazyStoreFactory background) {
      opening.openOnDemand(meanwhile);
      background.setOpener(opening::startIfDeferred);
    } else {
      opening.openOrRetry(meanwhile);
    }
    FillStore store = opening.openedStore();
    return store == null ? new DeferredStore(opening, env, false) : store;
  }

  private @Nullable FillStore openedStore() {
    FillStore store = opener.openedStore();
    return store != null && isAdoptedView ? store.adopted() : store;
  }

  @Override
  public FillStore adopted() {
    return new DeferredStore(opener, env, true);
  }

  public boolean awaitsFirstUse() {
    return opener.awaitsFirstUse();
  }

  public boolean isConnected() {
    return openedStore() != null;
  }

  private <T> CompletionStage<T> callStore(Function<FillStore, CompletionStage<T>> operation) {
    CompletableFuture<Boolean> first = opener.startIfDeferred();
    if (!first.isDone()) {
      return first.thenCompose(ended -> callStore(operation));
    }
    FillStore store = openedStore();
    return store == null
        ? CompletableFuture.failedFuture(opener.notOpenException())
        : operation.apply(store);
  }

  @Override
  public CompletionStage<ReadReply> read(StoreKey key) {
    return callStore(store -> store.read(key));
  }

  @Override
  public List<CompletionStage<ReadReply>> readAll(List<StoreKey> keys) {
    FillStore store = openedStore();
    return store == null ? FillStore.super.readAll(keys) : store.readAll(keys);
  }

  @Override
  public CompletionStage<ReadReply> readHere(StoreKey key) {
    return callStore(store -> store.readHere(key));
  }

  @Override
  public CompletionStage<AcquireReply> acquire(AcquireRequest request) {
    return callStore(store -> store.acquire(request));
  }

  @Override
  public CompletionStage<FillOutcome> fill(FillRequest request) {
    return callStore(store -> store.fill(request));
  }

  @Override
  public CompletionStage<PutOutcome> put(
      StoreKey key, StoredEntry entry, long ttlMillis, long validForMillis) {
    return callStore(store -> store.put(key, entry, ttlMillis, validForMillis));
  }

  @Override
  public CompletionStage<Void> invalidate(StoreKey key, long holdOffMillis) {
    return callStore(store -> store.invalidate(key, holdOffMillis));
  }

  @Override
  public List<CompletionStage<Void>> invalidateAll(List<StoreKey> keys, long holdOffMillis) {
    FillStore store = openedStore();
    return store == null
        ? FillStore.super.invalidateAll(keys, holdOffMillis)
        : store.invalidateAll(keys, holdOffMillis);
  }

  @Override
  public CompletionStage<Void> invalidateUnlessPut(StoreKey key) {
    return callStore(store -> store.invalidateUnlessPut(key));
  }

  @Override
  public CompletionStage<Void> expire(StoreKey key, long holdOffMillis) {
    return callStore(store -> store.expire(key, holdOffMillis));
  }

  @Override
  public CompletionStage<Long> raiseBarrier(BarrierRequest request) {
    return callStore(store -> store.raiseBarrier(request));
  }

  @Override
  public CompletionStage<ExtendOutcome> extend(
      StoreKey key, String owner, long epoch, long leaseMillis, long graceMillis, long note) {
    return callStore(store -> store.extend(key, owner, epoch, leaseMillis, graceMillis, note));
  }

  @Override
  public CompletionStage<Boolean> release(
      StoreKey key, String owner, long coolDownMillis, long graceMillis) {
    return callStore(store -> store.release(key, owner, coolDownMillis, graceMillis));
  }

  @Override
  public CompletionStage<Boolean> releaseEarly(StoreKey key, String owner, long graceMillis) {
    return callStore(store -> store.releaseEarly(key, owner, graceMillis));
  }

  @Override
  public CompletionStage<Boolean> releaseAndTally(
      StoreKey key, String owner, long graceMillis, long amount) {
    return callStore(store -> store.releaseAndTally(key, owner, graceMillis, amount));
  }

  @Override
  public HintSubscription watch(byte[] space, ChangeListener listener) {
    FillStore store = openedStore();
    // Until the store is open, return a failed subscription, which the subscriber retries.
    return store == null ? NoOpSubscription.INSTANCE : store.watch(space, listener);
  }

  @Override
  public HintSubscription subscribe(StoreKey key, LongConsumer onHint) {
    FillStore store = openedStore();
    return store == null ? NoOpSubscription.INSTANCE : store.subscribe(key, onHint);
  }

  @Override
  public CompletionStage<Generation> generation(StoreKey key, boolean allShards) {
    return callStore(store -> store.generation(key, allShards));
  }

  @Override
  public CompletionStage<List<Long>> changeLog(StoreKey key, List<ChangeLogRequest> requests) {
    return callStore(store -> store.changeLog(key, requests));
  }

  @Override
  public CompletionStage<KeyPage> scan(StoreKey pattern, boolean leased, @Nullable String cursor) {
    return callStore(store -> store.scan(pattern, leased, cursor));
  }

  @Override
  public CompletionStage<PermitReply> syncPermits(PermitRequest request) {
    return callStore(store -> store.syncPermits(request));
  }

  @Override
  public HintSubscription watchPermits(StoreKey key, String process, PermitListener listener) {
    FillStore store = openedStore();
    return store == null ? NoOpSubscription.INSTANCE : store.watchPermits(key, process, listener);
  }

  @Override
  public Object shardOf(StoreKey key) {
    FillStore store = openedStore();
    return store == null ? this : store.shardOf(key);
  }

  @Override
  public long silentNanos(StoreKey key) {
    if (!opener.hasFirstAttemptEnded()) {
      // Pretend that the store is responding, so that only the connect timeout applies.
      return 0;
    }
    FillStore store = openedStore();
    return store == null ? Long.MAX_VALUE : store.silentNanos(key);
  }

  @Override
  public long nowMillis(StoreKey key) {
    FillStore store = openedStore();
    return store == null ? env.wallMillis() : store.nowMillis(key);
  }

  /**
   * Returns 0 until the store is open. A value whose load starts before then gets 0 as its start
   * time, so every tag invalidation counts as newer than the value.
   */
  @Override
  public long earliestMillis(StoreKey key) {
    FillStore store = openedStore();
    return store == null ? 0 : store.earliestMillis(key);
  }

  @Override
  public void close() {
    FillStore store = isAdoptedView ? null : opener.stopRetrying();
    if (store != null) {
      store.close();
    }
  }

  @Override
  public CompletionStage<Void> probe(StoreKey key) {
    FillStore store = openedStore();
    return store == null ? CompletableFuture.allOf() : store.probe(key);
  }

  @Override
  public MarkerStore markers() {
    return markers;
  }

  private final class DeferredMarkers implements MarkerStore {
    @Override
    public CompletionStage<Marker> read(StoreKey key) {
      return callStore(store -> store.markers().read(key));
    }

    @Override
    public CompletionStage<Marker> keep(BarrierRequest request) {
      return callStore(store -> store.markers().keep(request));
    }

    @Override
    public CompletionStage<Marker> append(BarrierRequest request) {
      return callStore(store -> store.markers().append(request));
    }

    @Override
    public CompletionStage<TagLog> readLog(byte[] space, long from) {
      return callStore(store -> store.markers().readLog(space, from));
    }
  }
}
