/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CacheConfiguration;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheErrorHandler;

/** The {@link ProtectedEntry} for a key in one of Paddock's own caches, decorated or not. */
public final class OwnCacheEntry implements ProtectedEntry {
  private final Cache cache;
  private final dev.paddock.Cache<?, ?> engine;
  private final Object key;
  private final Object id;
  private final CacheErrorHandler errorHandler;
  private Function<
          Supplier<CompletableFuture<@Nullable Object>>, CompletableFuture<@Nullable Object>>
      asyncGetOrLoad;
  private CallerScope scope = CallerScope.NONE;

  public OwnCacheEntry(
      Cache cache, dev.paddock.Cache<?, ?> engine, Object key, CacheErrorHandler errorHandler) {
    this.cache = cache;
    this.engine = engine;
    this.key = key;
    this.id = id(engine, cache instanceof OwnCache own ? own.state.bindPrefix(key) : key);
    this.errorHandler = errorHandler;
    this.asyncGetOrLoad = loader -> cache.retrieve(key, loader);
  }

  static Object id(dev.paddock.Cache<?, ?> engine, Object boundKey) {
    return List.of(engine, boundKey);
  }

  /** Captures this thread's key prefix and transaction, for a load that starts later. */
  public void captureCallerContext() {
    if (cache instanceof OwnCache own) {
      asyncGetOrLoad = own.asyncLoads.prepareAsyncGet(key);
    }
  }

  /** Sets the scope in which a blocking method runs if it loads on another thread. */
  public void useScope(CallerScope callerScope) {
    scope = callerScope;
  }

  public boolean loadsOnOtherThread() {
    return loadsOnOtherThread(engine.configuration());
  }

  static boolean loadsOnOtherThread(CacheConfiguration<?, ?> configuration) {
    return !configuration.refreshOnCaller()
        || configuration.softLoadTimeout() != null
        || configuration.hardLoadTimeout() != null;
  }

  @Override
  public Object id() {
    return id;
  }

  /** Casts only on demand, because an application's decorator of the cache has no protector. */
  @Override
  public Protector protector() {
    return Protector.of(engine);
  }

  @Override
  public String cacheName() {
    return engine.name();
  }

  @Override
  public @Nullable Object getOrLoad(
      ClaimLoop.Loader<Object, RuntimeException> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent) {
    AtomicReference<@Nullable RuntimeException> own = new AtomicReference<>();
    Supplier<@Nullable Object> method =
        () -> {
          try {
            return loader.load(ActiveLoad.forEngineLoad(this::protector, id, parent));
          } catch (RuntimeException e) {
            own.set(e);
            throw e;
          }
        };
    try {
      return readOrLoad(method, caller.get(), own);
    } catch (VetoedResult vetoed) {
      return vetoed.result;
    }
  }

  private @Nullable Object readOrLoad(
      Supplier<@Nullable Object> method,
      Claimant caller,
      AtomicReference<@Nullable RuntimeException> methodFailure) {
    try {
      return cache.get(key, new LoaderWrappers.SpringBlockingLoader(method, caller, scope));
    } catch (RuntimeException e) {
      RuntimeException thrown = methodFailure.get();
      if (thrown != null || e instanceof PaddockInterruptedException) {
        throw thrown == null ? e : thrown;
      }
      if (e instanceof ValueRetrievalException) {
        throw SharedLoad.toUnchecked(SharedLoad.unwrapFailure(e));
      }
      errorHandler.handleCacheGetError(e, cache, key);
      return UnsharedEntry.<@Nullable Object>callWithinLoadLimit(engine, method);
    }
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // The cancellation callback cannot fail.
  public CompletableFuture<@Nullable Object> getOrLoadAsync(
      Function<ActiveLoad, CompletableFuture<@Nullable Object>> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent,
      CompletableFuture<?> left) {
    LoaderWrappers.SpringAsyncLoader method =
        new LoaderWrappers.SpringAsyncLoader(
            () -> loader.apply(ActiveLoad.forEngineLoad(this::protector, id, parent)),
            caller.get());
    CompletableFuture<@Nullable Object> read =
        ActiveLoad.callInScope(
            ActiveLoad.permitScopeOf(parent), () -> asyncGetOrLoad.apply(method));
    left.thenRun(() -> read.cancel(false));
    return read.exceptionallyCompose(failure ->
        FutureErrors.unwrap(failure) instanceof VetoedResult vetoed
            ? CompletableFuture.<@Nullable Object>completedFuture(vetoed.result)
            : read);
  }

  /** Ignores Spring's put, because the engine stores the loader's result itself. */
  @Override
  public ResultStorer newResultStorer(ActiveLoad load) {
    return new ResultStorer() {
      @Override
      public CompletableFuture<?> put(Runnable put) {
        return completedFuture(true);
      }

      @Override
      public void onUncacheable(@Nullable Object result) {
        throw new VetoedResult(result);
      }
    };
  }
}
