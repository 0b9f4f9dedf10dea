/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import dev.paddock.internal.async.CallerContext;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.transaction.ScopedThreadLocal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.core.task.TaskDecorator;
import reactor.util.context.ContextView;

/**
 * Runs the application's code with its caller's thread-locals, such as the tenant.
 *
 * <p>A subscriber's or a coroutine's context is safe to apply on any thread, because the thread's
 * previous values are restored afterwards. A {@link TaskDecorator} usually clears them instead,
 * which would wipe the thread-locals of an application thread. Therefore, start asynchronous work
 * in {@link #call}, and use {@link #resume} in its callback:
 *
 * <pre>{@code
 * scope.call(() -> acquireAsync().thenApply(lease -> scope.resume(method)));
 * }</pre>
 */
public final class CallerScope {
  /** Sets thread-locals for the duration of a task, and then restores their previous values. */
  interface Locals {
    <T extends @Nullable Object> T callWith(Supplier<T> task);
  }

  public static final CallerScope NONE = new CallerScope(CallerContext.NONE, false, null, null);

  private static final Log log = Logs.named("CallerContext");

  /** The context of the innermost {@link #call} on this thread. */
  private static final ScopedThreadLocal<CallerContext> ENTERED = new ScopedThreadLocal<>();

  /** The context of the innermost decorator that is running on this thread. */
  private static final ScopedThreadLocal<CallerContext> APPLIED = new ScopedThreadLocal<>();

  private final CallerContext decorated;
  private final boolean decoratorRestoresThread;
  private final @Nullable Thread callerThread;
  private final @Nullable Locals locals;

  private CallerScope(
      CallerContext decorated,
      boolean decoratorRestoresThread,
      @Nullable Thread callerThread,
      @Nullable Locals locals) {
    this.decorated = decorated;
    this.decoratorRestoresThread = decoratorRestoresThread;
    this.callerThread = callerThread;
    this.locals = locals;
  }

  /** Lets the decorator capture the context of the current thread, which must be the caller's. */
  public static CallerScope capture(@Nullable TaskDecorator decorator) {
    if (decorator == null) {
      return NONE;
    }
    try {
      return new CallerScope(
          CallerContext.capture(decorator::decorate),
          TaskDecorators.restoresThread(decorator),
          Thread.currentThread(),
          null);
    } catch (RuntimeException e) {
      log.debug("The TaskDecorator found no context to capture", e);
      return NONE;
    }
  }

  /** Adds the thread-locals of a coroutine, given the last argument of its suspend function. */
  public CallerScope withCoroutine(Object continuation) {
    return CoroutineLocals.addTo(this, continuation);
  }

  /** Adds the thread-locals in a subscriber's context, if Reactor propagates them automatically. */
  public CallerScope withSubscriber(ContextView subscriber) {
    return SubscriberLocals.addTo(this, subscriber);
  }

  /** Adds thread-locals, which take precedence over those that this scope already has. */
  CallerScope with(Locals added) {
    return new CallerScope(
        decorated,
        decoratorRestoresThread,
        callerThread,
        locals == null ? added : new NestedLocals(locals, added));
  }

  public boolean hasDecorator() {
    return decorated != CallerContext.NONE;
  }

  /**
   * Runs a task with the subscriber's and coroutine's thread-locals, but without the decorator.
   * This is safe on any thread.
   */
  public <T extends @Nullable Object> T call(Supplier<T> task) {
    Locals all = locals;
    Supplier<T> scoped = all == null ? task : () -> all.callWith(task);
    return hasDecorator() ? ENTERED.callWith(decorated, scoped) : scoped.get();
  }

  public void run(Runnable task) {
    call(
        () -> {
          task.run();
          return true;
        });
  }

  /**
   * Runs a callback on Paddock's executor, with the decorator. If the callback arrives inside
   * {@link #call}, the work has not changed threads, and the decorator is left out.
   */
  public <T extends @Nullable Object> T resume(Supplier<T> task) {
    if (this == NONE) {
      // Save a stack frame, because each one reduces how deeply a cached method can recurse.
      return task.get();
    }
    return !hasDecorator() || ENTERED.get() == decorated ? call(task) : callDecorated(task);
  }

  /**
   * Like {@link #resume}, for work that may start on a thread other than the caller's, such as a
   * subscriber's. That thread lacks the context, so the task needs the decorator. If the decorator
   * might clear the thread's own values, the task moves to the executor.
   */
  public <T extends @Nullable Object> CompletableFuture<T> resumeAsync(
      Supplier<CompletableFuture<T>> task, Executor executor) {
    boolean hasContext = Thread.currentThread().equals(callerThread) || APPLIED.get() == decorated;
    if (hasContext || ENTERED.get() != decorated) {
      return resume(task);
    }
    return decoratorRestoresThread
        ? callDecorated(task)
        : CompletableFuture.completedFuture(task).thenComposeAsync(this::resume, executor);
  }

  private <T extends @Nullable Object> T callDecorated(Supplier<T> task) {
    return decorated.call(() -> APPLIED.callWith(decorated, () -> call(task)));
  }

  private record NestedLocals(Locals outer, Locals inner) implements Locals {
    @Override
    public <T extends @Nullable Object> T callWith(Supplier<T> task) {
      return outer.callWith(() -> inner.callWith(task));
    }
  }
}
