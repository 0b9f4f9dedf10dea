/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A caller's thread-local state, such as a trace, as captured by the task decorator. */
public final class CallerContext {
  public static final CallerContext NONE = new CallerContext(null);

  private static final ThreadLocal<@Nullable Runnable> PENDING_TASK = new ThreadLocal<>();

  private final @Nullable Runnable decoratedRunner;

  private CallerContext(@Nullable Runnable decoratedRunner) {
    this.decoratedRunner = decoratedRunner;
  }

  public static CallerContext capture(@Nullable UnaryOperator<Runnable> decorator) {
    return decorator == null
        ? NONE
        : new CallerContext(
            requireNonNull(
                decorator.apply(CallerContext::runPendingTask), "the taskDecorator returned null"));
  }

  private static void runPendingTask() {
    Runnable task = PENDING_TASK.get();
    PENDING_TASK.remove();
    if (task != null) {
      task.run();
    }
  }

  /** Runs a task in this context, or reports why the decorator did not run it. */
  public void run(Runnable task, Consumer<Throwable> onNotRun) {
    if (decoratedRunner == null) {
      task.run();
      return;
    }
    PENDING_TASK.set(task);
    try {
      decoratedRunner.run();
      if (PENDING_TASK.get() != null) {
        throw new IllegalStateException("the taskDecorator must run its task on the same thread");
      }
    } catch (Throwable e) {
      if (PENDING_TASK.get() == null) {
        throw e;
      }
      PENDING_TASK.remove();
      onNotRun.accept(e);
    }
  }

  /** Runs a task in this context and returns its result. */
  public <T extends @Nullable Object> T call(Supplier<T> task) {
    if (decoratedRunner == null) {
      return task.get();
    }
    AtomicReference<Supplier<T>> result = new AtomicReference<>();
    run(
        () -> {
          try {
            T value = task.get();
            result.set(() -> value);
          } catch (RuntimeException e) {
            result.set(
                () -> {
                  throw e;
                });
          }
        },
        notRun ->
            result.set(
                () -> {
                  throw toUncheckedException(notRun);
                }));
    return requireNonNull(result.get(), "the taskDecorator swallowed an error").get();
  }

  private static RuntimeException toUncheckedException(Throwable failure) {
    if (failure instanceof Error error) {
      throw error;
    }
    return failure instanceof RuntimeException runtime
        ? runtime
        : new IllegalStateException(failure);
  }
}
