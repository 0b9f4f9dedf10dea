/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import java.util.function.Supplier;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.ThreadContextElement;
import org.jspecify.annotations.Nullable;

/** The thread-locals that one element of a coroutine's context sets, such as {@code MDCContext}. */
record CoroutineLocals<S>(ThreadContextElement<S> element, CoroutineContext context)
    implements CallerScope.Locals {

  static CallerScope addTo(CallerScope scope, Object continuation) {
    CoroutineContext context = ((Continuation<?>) continuation).getContext();
    return context.fold(
        scope,
        (result, each) ->
            each instanceof ThreadContextElement<?> element
                ? result.with(new CoroutineLocals<>(element, context))
                : result);
  }

  @Override
  public <T extends @Nullable Object> T callWith(Supplier<T> task) {
    S previous = element.updateThreadContext(context);
    try {
      return task.get();
    } finally {
      element.restoreThreadContext(context, previous);
    }
  }
}
