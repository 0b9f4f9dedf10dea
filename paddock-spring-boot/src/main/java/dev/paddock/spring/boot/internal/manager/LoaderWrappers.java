/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.manager;

import dev.paddock.AsyncLoader;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.internal.adopt.Claimant;
import dev.paddock.internal.loader.ThreadBoundLoader;
import dev.paddock.spring.boot.internal.context.CallerScope;
import dev.paddock.spring.boot.internal.load.Caller;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Loader wrappers that pass a description of their caller, a {@link Claimant}, to the engine. */
final class LoaderWrappers {
  private LoaderWrappers() {}

  static Claimant claimantOf(Object loader) {
    return loader instanceof Claimant.Provider source
        ? source.claimant()
        : Caller.current(loader).toClaimant();
  }

  /** Returns the scope of the cached method that a loader runs, even if a cache has wrapped it. */
  static CallerScope scopeOf(Callable<?> loader) {
    if (loader instanceof SpringBlockingLoader method) {
      return method.scope;
    }
    Caller.InterceptedCall call = Caller.InterceptedCall.CURRENT.get();
    return call == null ? CallerScope.NONE : call.scope();
  }

  record SpringBlockingLoader(
      Supplier<@Nullable Object> method, Claimant claimant, CallerScope scope)
      implements Callable<@Nullable Object>, Claimant.Provider {
    @Override
    public @Nullable Object call() {
      return method.get();
    }
  }

  record SpringAsyncLoader(Supplier<CompletableFuture<@Nullable Object>> method, Claimant claimant)
      implements Supplier<CompletableFuture<@Nullable Object>>, Claimant.Provider {
    @Override
    public CompletableFuture<@Nullable Object> get() {
      return method.get();
    }
  }

  record EngineBlockingLoader(Loader<Object, Object> loader, Claimant claimant, Callable<?> source)
      implements ThreadBoundLoader<Object, Object>, Claimant.Provider {
    @Override
    public boolean needsCallerThread() {
      return source instanceof PrefixGuard.GuardedLoader guarded && guarded.needsCallerThread();
    }

    @Override
    public @Nullable Object load(Object key, LoadContext<Object, Object> context) throws Exception {
      return loader.load(key, context);
    }
  }

  record EngineAsyncLoader(AsyncLoader<Object, Object> loader, Claimant claimant)
      implements AsyncLoader<Object, Object>, Claimant.Provider {
    @Override
    public CompletionStage<? extends @Nullable Object> loadAsync(
        Object key, LoadContext<Object, Object> context) throws Exception {
      return loader.loadAsync(key, context);
    }
  }
}
