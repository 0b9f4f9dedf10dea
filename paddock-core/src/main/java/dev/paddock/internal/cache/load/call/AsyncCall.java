/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.PaddockClosedException;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A call that does not block. Its steps and its future's callbacks run on the executor, not on
 * store or timer threads. The future is completed inline only if the executor rejects a task.
 */
public final class AsyncCall<K, V> extends Call<K, V> {
  private final Executor executor;
  public final CompletableFuture<Lookup<V>> future = new CompletableFuture<>();

  public AsyncCall(
      K key,
      StoreKey storeKey,
      @Nullable Loader<K, V> loader,
      CallOptions<K, V> options,
      long startNanos,
      boolean refresh,
      Executor executor) {
    super(key, storeKey, loader, options, startNanos, refresh);
    // Let the future's callbacks borrow the enclosing loader's permits for their own cache calls.
    List<Permit> permits = enclosingLoadPermits();
    this.executor =
        permits.isEmpty()
            ? executor
            : task -> executor.execute(() -> LoadStack.runWithPermits(permits, task));
  }

  @Override
  public boolean execute(Step step) {
    if (future.isDone()) {
      return false;
    }
    try {
      executor.execute(() -> run(step));
      return true;
    } catch (RejectedExecutionException e) {
      future.completeExceptionally(new PaddockClosedException("closed while reading " + storeKey));
      return false;
    }
  }

  @Override
  public void answer(Lookup<V> result) {
    if (!future.isDone()) {
      complete(() -> future.complete(result));
    }
  }

  @Override
  public void answerInline(Lookup<V> result) {
    future.complete(result);
  }

  @Override
  public void fail(Throwable failure) {
    if (!future.isDone()) {
      complete(() -> future.completeExceptionally(failure));
    }
  }

  private void complete(Runnable completion) {
    try {
      executor.execute(completion);
    } catch (RejectedExecutionException e) {
      completion.run();
    }
  }

  @Override
  public void onLoaderReturned() {}

  @Override
  public boolean hasEnded() {
    return future.isDone();
  }

  @Override
  public boolean blocksCallerThread() {
    return false;
  }

  /** Returns the future for the application. Cancelling it ends the call. */
  public CompletableFuture<@Nullable V> resultFuture() {
    CompletableFuture<@Nullable V> view = new CompletableFuture<>();
    CompletionStage<Lookup<V>> answered = future;
    answered.whenComplete((lookup, error) -> {
      if (error == null) {
        view.complete(lookup.value());
      } else {
        view.completeExceptionally(error);
      }
    });
    CompletionStage<@Nullable V> ended = view;
    ended.whenComplete((value, error) -> {
      if (view.isCancelled()) {
        future.cancel(false);
      }
    });
    return view;
  }

  private void run(Step step) {
    try {
      step.run();
    } catch (Throwable e) {
      if (!step.handlesOwnFailure()) {
        future.completeExceptionally(e);
      }
      throw e;
    }
  }
}
