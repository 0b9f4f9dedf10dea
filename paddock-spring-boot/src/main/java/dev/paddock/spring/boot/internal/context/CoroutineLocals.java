/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.CoroutineStart;
import kotlinx.coroutines.Dispatchers;
import kotlinx.coroutines.GlobalScope;
import kotlinx.coroutines.ThreadContextElement;
import org.jspecify.annotations.Nullable;

/** The thread-locals that the elements of a coroutine's context set, such as {@code MDCContext}. */
record CoroutineLocals(CoroutineContext context) {

  /** Returns null if the coroutine sets no thread-locals. */
  static @Nullable CoroutineLocals of(Object continuation) {
    CoroutineContext context = ((Continuation<?>) continuation).getContext();
    return context.fold(false, (found, each) -> found || each instanceof ThreadContextElement<?>)
        ? new CoroutineLocals(context)
        : null;
  }

  /** Wraps a task, so that it sets the thread-locals and then restores their previous values. */
  <T extends @Nullable Object> Supplier<T> wrap(Supplier<T> task) {
    UnaryOperator<Supplier<T>> wrapper =
        context.fold(
            UnaryOperator.identity(),
            (outer, each) ->
                each instanceof ThreadContextElement<?> element
                    ? inner -> outer.apply(() -> callWith(element, inner))
                    : outer);
    return wrapper.apply(task);
  }

  private <S, T extends @Nullable Object> T callWith(
      ThreadContextElement<S> element, Supplier<T> task) {
    S previous = element.updateThreadContext(context);
    try {
      return task.get();
    } finally {
      element.restoreThreadContext(context, previous);
    }
  }

  /**
   * Runs a task on this thread as an unconfined coroutine. Kotlin queues any other unconfined
   * coroutine that the task resumes, and runs it after the task.
   */
  static void deferResumptionsDuring(Runnable task) {
    var _ =
        BuildersKt.launch(
            GlobalScope.INSTANCE,
            Dispatchers.getUnconfined(),
            CoroutineStart.DEFAULT,
            (scope, continuation) -> {
              task.run();
              return Unit.INSTANCE;
            });
  }
}
