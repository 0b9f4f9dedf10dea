/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.internal.cache.aside.KeyRead;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;

/** Runs one caller's method for one key, and hands its result to Spring's put. */
public final class SharedLoad {
  /** Runs a cached method. The argument becomes the parent of any loads that the method starts. */
  public interface MethodInvoker<T extends @Nullable Object>
      extends Function<@Nullable ActiveLoad, T> {}

  /** Puts a method's result into its cache. */
  public interface ResultPut {
    void put(@Nullable Object value);

    /** Returns whether the put may go through a cache class of the application's own. */
    default boolean mayUseCustomCache() {
      return false;
    }

    /** Handles the failure of a write that Paddock has held back until after {@link #put}. */
    default void onLateFailure(@Nullable Object value, RuntimeException failure) {
      throw failure;
    }
  }

  private final ProtectedEntry entry;
  private final Caller caller;
  private final @Nullable ActiveLoad enclosingLoad;
  private final Predicate<@Nullable Object> isCacheable;
  private final ResultPut cachePut;
  private volatile @Nullable ActiveLoad activeLoad;

  public SharedLoad(
      ProtectedEntry entry,
      Caller caller,
      @Nullable ActiveLoad enclosingLoad,
      Predicate<@Nullable Object> isCacheable,
      ResultPut cachePut) {
    this.entry = entry;
    this.caller = caller;
    this.enclosingLoad = enclosingLoad;
    this.isCacheable = isCacheable;
    this.cachePut = cachePut;
  }

  public @Nullable ActiveLoad grantedLoad() {
    ActiveLoad load = activeLoad;
    return load != null && load.isGranted() ? load : null;
  }

  /** See {@link ActiveLoad#whenUnneeded}. A load that has not started is not needed. */
  public CompletableFuture<?> whenUnneeded() {
    ActiveLoad load = activeLoad;
    return load == null ? completedFuture(true) : load.whenUnneeded();
  }

  /** Returns the value. Another caller's failure is thrown as a SharedFailureException. */
  public @Nullable Object getOrLoad(MethodInvoker<@Nullable Object> method) {
    ActiveLoad outer = ActiveLoad.findEnclosingLoad(entry.id(), enclosingLoad);
    if (outer != null) {
      return deferToOuterLoad(outer, method.apply(enclosingLoad));
    }
    return entry.getOrLoad(
        load -> {
          ProtectedEntry.ResultStorer store = newResultStorer(load);
          Object value;
          try {
            value = load.<@Nullable Object, RuntimeException>run(() -> method.apply(load));
          } catch (RuntimeException | Error e) {
            finishAndStore(load, store, null, true);
            throw e;
          }
          // Ignore the returned future, because a blocking put has already completed.
          finishAndStore(load, store, value, false);
          return value;
        },
        this::newClaimant,
        enclosingLoad);
  }

  /** Like {@link #getOrLoad}, for a cache's own {@code get(key, Callable)}, which also writes. */
  public @Nullable Object getOrLoadAndStore(Supplier<@Nullable Object> cacheGet) {
    return getOrLoad(parent -> {
      try {
        return cacheGet.get();
      } catch (RuntimeException e) {
        ActiveLoad own = grantedLoad();
        // If the method itself has failed, the cache has written nothing.
        if (own != null && !(e.getCause() instanceof ThrowableWrapper)) {
          own.undoWriteIfInterrupted();
        }
        throw e;
      }
    });
  }

  /**
   * Like {@link #getOrLoad}, but leaves the load to a bulk read.
   *
   * @param loop prepares the entry's claims
   */
  public KeyRead<Object> toKeyRead(Supplier<ClaimLoop<Object>> loop) {
    if (ActiveLoad.findEnclosingLoad(entry.id(), enclosingLoad) != null
        || ActiveLoad.skipsProtection(entry.protector())) {
      return new KeyRead.Unprotected<>(this::storeWithoutLease);
    }
    return new KeyRead.Claimed<>(
        loop.get(),
        load -> {
          ProtectedEntry.ResultStorer storer = newResultStorer(load);
          return value ->
              finishAndStore(load, storer, value, false)
                  .thenApply(_ -> !load.hasFillFailed())
                  .toCompletableFuture();
        });
  }

  /** Stores the result of a call that was nested too deeply to be protected. */
  public void storeWithoutLease(@Nullable Object value) {
    ActiveLoad outer = ActiveLoad.findEnclosingLoad(entry.id(), enclosingLoad);
    if (outer != null) {
      // Leave the put to the enclosing load of this key, because a put now would revoke that load.
      deferToOuterLoad(outer, value);
    } else if (isCacheable.test(value)) {
      entry.putWithoutLease(() -> cachePut.put(value));
    }
  }

  public CompletableFuture<@Nullable Object> getOrLoadAsync(
      MethodInvoker<CompletableFuture<@Nullable Object>> method,
      CallerScope scope,
      CompletableFuture<?> cancelled) {
    Executor executor = entry.protector().executor();
    ActiveLoad outer = ActiveLoad.findEnclosingLoad(entry.id(), enclosingLoad);
    if (outer != null) {
      return ThreadUtils.callOrFailedFuture(() ->
              scope.<@Nullable Object>resumeAsync(() -> method.apply(enclosingLoad), executor))
          .thenApply(value -> scope.<@Nullable Object>call(() -> deferToOuterLoad(outer, value)));
    }
    return ThreadUtils.callOrFailedFuture(() ->
        entry.getOrLoadAsync(
            load ->
                scope.<@Nullable Object>resumeAsync(
                    () -> runAndStoreAsync(load, method, scope), executor),
            this::newClaimant,
            enclosingLoad,
            cancelled));
  }

  private CompletableFuture<@Nullable Object> runAndStoreAsync(
      ActiveLoad load,
      MethodInvoker<CompletableFuture<@Nullable Object>> method,
      CallerScope scope) {
    ProtectedEntry.ResultStorer store = newResultStorer(load);
    CompletableFuture<@Nullable Object> result =
        ThreadUtils.callOrFailedFuture(() -> load.run(() -> method.apply(load)));
    return result
        .handle((value, failure) ->
            scope.call(() -> finishAndStore(load, store, value, failure != null)))
        .thenCompose(written -> written.thenCompose(done -> result));
  }

  private ProtectedEntry.ResultStorer newResultStorer(ActiveLoad load) {
    activeLoad = load;
    return entry.newResultStorer(load);
  }

  private CompletionStage<?> finishAndStore(
      ActiveLoad load, ProtectedEntry.ResultStorer storer, @Nullable Object value, boolean failed) {
    load.markMethodFinished();
    if (!failed) {
      load.markMethodReturned();
    }
    if (!failed && isCacheable.test(value)) {
      return storer.put(() -> cachePut.put(value));
    }
    Runnable nested = load.nestedPut();
    CompletableFuture<?> written = nested == null ? completedFuture(true) : storer.put(nested);
    if (!failed) {
      storer.onUncacheable(value);
    }
    return written;
  }

  private Claimant newClaimant() {
    return caller.toClaimant().observedBy(caller.trace().newWaitObserver(entry.cacheName()));
  }

  private @Nullable Object deferToOuterLoad(ActiveLoad outerLoad, @Nullable Object value) {
    if (isCacheable.test(value)) {
      entry.holdNestedPut(outerLoad, cachePut, value);
    }
    return value;
  }

  /** Returns another caller's failure in the form in which this caller's method would throw it. */
  public static RuntimeException unwrapSharedFailure(
      ClaimLoop.SharedFailureException sharedFailure) {
    return toUnchecked(unwrapFailure(sharedFailure));
  }

  public static Throwable unwrapFailure(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return cause != null
            && (thrown instanceof ThrowableWrapper
                || thrown instanceof ValueRetrievalException
                || thrown instanceof ClaimLoop.SharedFailureException)
        ? unwrapFailure(cause)
        : thrown;
  }

  public static RuntimeException toUnchecked(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    return thrown instanceof RuntimeException runtime ? runtime : new ThrowableWrapper(thrown);
  }
}
