/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadLimit;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.async.Completions;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Applies a cache's load limit to a method whose result is neither shared nor stored. */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
public final class Permits {
  private Permits() {}

  /** Runs a method on this thread, or throws {@link TooManyLoadsException}. */
  public static <T extends @Nullable Object> T call(
      dev.paddock.@Nullable Cache<?, ?> engine, Supplier<T> method) {
    if (engine == null || engine.configuration().loadLimit() == null) {
      return method.get();
    }
    Claimant caller = new Claimant(null, HeldConnections.onThisThread(), 0, false);
    CompletableFuture<Claim.Answer> answer =
        Coordinator.of(engine).acquirePermit(true, caller).answer();
    Claim.await(answer);
    if (answer.isCancelled()) {
      throw new TooManyLoadsException("interrupted while waiting for a load permit");
    }
    Grant permit = permit(answer);
    if (permit == null) {
      return method.get();
    }
    try {
      return within(permit.scope(), method);
    } finally {
      permit.skip(null);
    }
  }

  public static CompletableFuture<@Nullable Object> start(
      dev.paddock.@Nullable Cache<?, ?> engine,
      Supplier<CompletableFuture<@Nullable Object>> method) {
    if (engine == null || engine.configuration().loadLimit() == null) {
      return Workers.start(method);
    }
    Coordinator coordinator = Coordinator.of(engine);
    CompletableFuture<Claim.Answer> answer =
        coordinator.acquirePermit(false, Claimant.UNKNOWN).answer();
    CompletableFuture<@Nullable Object> result =
        answer
            .handleAsync((found, failure) -> start(permit(answer), method), coordinator.executor())
            .thenCompose(running -> running)
            .copy();
    result.whenComplete((value, failure) -> answer.cancel(false));
    return result;
  }

  private static CompletableFuture<@Nullable Object> start(
      @Nullable Grant permit, Supplier<CompletableFuture<@Nullable Object>> method) {
    return permit == null
        ? Workers.start(method)
        : Workers.start(() -> within(permit.scope(), method))
            .whenComplete((value, failure) -> permit.skip(null));
  }

  /** Returns null if the cache is switched off or closed, and so limits nothing. */
  private static @Nullable Grant permit(CompletableFuture<Claim.Answer> answer) {
    try {
      return answer.join() instanceof Grant grant ? grant : null;
    } catch (CompletionException e) {
      Throwable cause = Completions.unwrap(e);
      if (cause instanceof TooManyLoadsException || cause instanceof FillTimeoutException) {
        throw (RuntimeException) cause;
      }
      return null;
    }
  }

  /** Runs a task in a {@link LoadLimit#currentScope() scope}, so that its loads count as nested. */
  static <T extends @Nullable Object> T within(Executor scope, Supplier<T> task) {
    List<T> result = new ArrayList<>(1);
    scope.execute(() -> result.add(task.get()));
    return result.get(0);
  }
}
