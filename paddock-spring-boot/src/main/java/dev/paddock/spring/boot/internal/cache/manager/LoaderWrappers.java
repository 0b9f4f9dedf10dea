/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncLoader;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.loader.ThreadBoundLoader;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.task.TaskDecorator;

/** Loader wrappers that pass on their caller's thread-locals, or its {@link Claimant}. */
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

  /**
   * Gives a loader this thread's thread-locals, in case it runs on the executor. The loader of a
   * cached method needs no help, because it applies its own {@link CallerScope}.
   */
  static Callable<?> withThreadLocals(Callable<?> loader, @Nullable TaskDecorator decorator) {
    if (decorator == null || loader instanceof SpringBlockingLoader) {
      return loader;
    }
    Thread caller = Thread.currentThread();
    CallerScope scope = CallerScope.capture(decorator, CallerContext::rethrow);
    return () -> {
      if (Thread.currentThread().equals(caller)) {
        return loader.call();
      }
      FutureTask<?> load = new FutureTask<>(loader);
      scope.resume(() -> {
        load.run();
        return true;
      });
      try {
        return load.get();
      } catch (ExecutionException e) {
        Throwable failure = requireNonNull(e.getCause());
        throw failure instanceof Exception thrown ? thrown : SharedLoad.toUnchecked(failure);
      }
    };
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
