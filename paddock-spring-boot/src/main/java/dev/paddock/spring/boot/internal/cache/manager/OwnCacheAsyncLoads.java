/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.AsyncLoader;
import dev.paddock.LoadFailedException;
import dev.paddock.RecursiveLoadException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.FatalErrors;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;

/** The reads of an {@link OwnCache} whose loader returns a future. */
record OwnCacheAsyncLoads(
    dev.paddock.Cache<Object, Object> cache, OwnCacheState state, OwnCacheReads reads) {
  /** Captures the calling thread's prefix and transaction for reads that start later. */
  Function<Supplier<CompletableFuture<Object>>, CompletableFuture<Object>> prepareAsyncGet(
      Object key) {
    Object boundKey = state.bindPrefix(key);
    if (state.mayStoreLoad()) {
      return valueLoader ->
          getOrLoadAsync(
              boundKey,
              state.newLoad(key, boundKey),
              valueLoader,
              LoaderWrappers.claimantOf(valueLoader));
    }
    // Read synchronously, so that a miss runs the method on the transaction's thread.
    ValueWrapper found = reads.get(key);
    if (found != null) {
      return valueLoader -> CompletableFuture.completedFuture(found.get());
    }
    state.transactionPolicy().warnNotStored();
    return valueLoader ->
        CurrentTransaction.isActive()
            ? UnsharedEntry.callWithinLoadLimit(cache, () -> startLoader(valueLoader))
            : UnsharedEntry.startWithinLoadLimit(cache, () -> startLoader(valueLoader));
  }

  private CompletableFuture<Object> getOrLoadAsync(
      Object boundKey,
      CacheLoad load,
      Supplier<CompletableFuture<Object>> valueLoader,
      Claimant claimant) {
    AsyncLoader<Object, Object> loader =
        (k, context) ->
            startLoader(valueLoader)
                .exceptionallyCompose(failure ->
                    FutureErrors.unwrap(failure) instanceof VetoedResult vetoed
                        ? CompletableFuture.completedFuture(vetoed)
                        : CompletableFuture.failedFuture(failure))
                .thenApply(
                    value -> load.copyForStorage(CacheLoad.withoutNullMarker(value), context));
    CompletableFuture<Object> result = new CompletableFuture<>();
    try {
      forwardOutcome(
          cache.getAsync(
              boundKey, new LoaderWrappers.EngineAsyncLoader(loader, claimant), state.options()),
          result,
          answer -> {
            if (answer instanceof VetoedResult vetoed) {
              result.completeExceptionally(vetoed);
            } else {
              result.complete(state.resultForCaller(load, answer));
            }
          });
    } catch (RecursiveLoadException e) {
      return startLoader(valueLoader);
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
    return result;
  }

  /** Forwards the source's outcome with failures unwrapped, and propagates cancellation back. */
  private static void forwardOutcome(
      CompletableFuture<?> source,
      CompletableFuture<Object> result,
      Consumer<@Nullable Object> onValue) {
    var _ =
        source
            .thenAccept(onValue)
            .whenComplete((done, failure) -> {
              if (failure != null) {
                Throwable cause = FutureErrors.unwrap(failure);
                result.completeExceptionally(
                    cause instanceof LoadFailedException failed
                        ? CacheLoad.causeOf(failed)
                        : cause);
              }
            });
    var _ =
        result.whenComplete((value, failure) -> {
          if (result.isCancelled()) {
            source.cancel(false);
          }
        });
  }

  /**
   * Calls the loader, and turns an exception into a failed future. Unwraps a {@link
   * ThrowableWrapper}, because Spring would not unwrap one that arrives in a future.
   */
  private static <T> CompletableFuture<T> startLoader(Supplier<CompletableFuture<T>> valueLoader) {
    try {
      return valueLoader.get();
    } catch (ThrowableWrapper e) {
      return CompletableFuture.failedFuture(FatalErrors.keepWrapped(e.getOriginal()));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
