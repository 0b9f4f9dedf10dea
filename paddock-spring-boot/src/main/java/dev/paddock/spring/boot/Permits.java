/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncLoader;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadLimit;
import dev.paddock.Otherwise;
import dev.paddock.TooManyLoadsException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies a cache's load limit to a method that runs outside the engine because its result is not
 * shared. The permit is that of a load of a random key, which stores nothing.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class Permits {
  private Permits() {}

  /** Runs a method on this thread, or throws {@link TooManyLoadsException}. */
  static <T extends @Nullable Object> T call(
      dev.paddock.@Nullable Cache<?, ?> engine, Supplier<T> method) {
    if (engine == null || engine.configuration().loadLimit() == null) {
      return method.get();
    }
    CompletableFuture<Object> done = new CompletableFuture<>();
    try {
      return within(acquire(engine, done).get(), method);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TooManyLoadsException("interrupted while waiting for a load permit");
    } catch (ExecutionException e) {
      throw SharedLoad.unchecked(requireNonNull(e.getCause()));
    } finally {
      done.complete(new byte[0]);
    }
  }

  static CompletableFuture<@Nullable Object> start(
      dev.paddock.@Nullable Cache<?, ?> engine,
      Supplier<CompletableFuture<@Nullable Object>> method) {
    if (engine == null || engine.configuration().loadLimit() == null) {
      return Workers.start(method);
    }
    CompletableFuture<Object> done = new CompletableFuture<>();
    CompletableFuture<@Nullable Object> result =
        acquire(engine, done).thenCompose(scope -> within(scope, method));
    result.whenComplete((value, failure) -> done.complete(new byte[0]));
    return result;
  }

  @SuppressWarnings("unchecked")
  private static CompletableFuture<Executor> acquire(
      dev.paddock.Cache<?, ?> cache, CompletableFuture<Object> done) {
    var engine = (dev.paddock.Cache<Object, Object>) cache;
    CompletableFuture<Executor> granted = new CompletableFuture<>();
    AsyncLoader<Object, Object> hold =
        (key, context) -> {
          context.skipCaching();
          granted.complete(LoadLimit.currentScope());
          return done;
        };
    byte[] key = ("pdk:adopted:permit:" + UUID.randomUUID()).getBytes(UTF_8);
    Workers.start(
            () ->
                engine.getAsync(
                    key, hold, engine.options().expectMiss().otherwise(Otherwise.fail())))
        .whenComplete(
            (value, failure) -> {
              Throwable cause = failure == null ? null : Workers.unwrap(failure);
              if (cause instanceof TooManyLoadsException || cause instanceof FillTimeoutException) {
                granted.completeExceptionally(cause);
              } else {
                // The engine is closed, or a custom key format rejects the key.
                granted.complete(Runnable::run);
              }
            });
    return granted;
  }

  /** Runs a task in a {@link LoadLimit#currentScope() scope}, so that its loads count as nested. */
  static <T extends @Nullable Object> T within(Executor scope, Supplier<T> task) {
    List<T> result = new ArrayList<>(1);
    scope.execute(() -> result.add(task.get()));
    return result.get(0);
  }
}
