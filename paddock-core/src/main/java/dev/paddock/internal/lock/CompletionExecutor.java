/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Completes callers' futures on the executor, because their dependent stages may block. Blocking a
 * store's I/O thread or the timer thread would stop the renewal of every lease.
 */
final class CompletionExecutor implements Executor {
  private final Environment env;

  CompletionExecutor(Environment env) {
    this.env = env;
  }

  /** Runs the task on this thread if the executor has shut down, so that no future hangs. */
  @Override
  public void execute(Runnable completion) {
    try {
      env.executor().execute(completion);
    } catch (RejectedExecutionException e) {
      completion.run();
    }
  }

  /** Returns a copy that completes on the executor. Cancelling it does not affect the original. */
  <T> CompletableFuture<T> copyOnExecutor(CompletionStage<T> answer) {
    CompletableFuture<T> copy = new CompletableFuture<>();
    answer.whenCompleteAsync(
        (value, error) -> {
          if (error == null) {
            copy.complete(value);
          } else {
            copy.completeExceptionally(FutureErrors.unwrap(error));
          }
        },
        this);
    return copy;
  }
}
