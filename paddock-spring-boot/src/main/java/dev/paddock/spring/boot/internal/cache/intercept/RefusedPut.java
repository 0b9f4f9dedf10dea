/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import dev.paddock.CodecException;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Holds the exception of a {@code CachePut} whose value Paddock's own manager cannot store, until
 * the call ends. Spring would otherwise skip the method's other puts and evictions, and leave old
 * values in their caches.
 */
final class RefusedPut {
  private final ReturnKind kind;
  private final AtomicReference<@Nullable CodecException> held = new AtomicReference<>();

  private RefusedPut(ReturnKind kind) {
    this.kind = kind;
  }

  /** Returns null unless the method has a single result, which the exception can replace. */
  static @Nullable RefusedPut forMethod(Method method) {
    ReturnKind kind = ReturnKind.of(method);
    boolean hasOneResult =
        switch (kind) {
          case BLOCKING, FUTURE, SUSPENDING -> true;
          case PUBLISHER -> method.getReturnType().getName().equals("reactor.core.publisher.Mono");
          case UNSUPPORTED -> false;
        };
    return hasOneResult ? new RefusedPut(kind) : null;
  }

  void runAndHold(Runnable put) {
    try {
      put.run();
    } catch (CodecException e) {
      held.compareAndSet(null, e);
    }
  }

  /** Returns the call's result, or makes it fail if a put was refused by the time it is ready. */
  @SuppressWarnings("FutureReturnValueIgnored") // The future is the call's result.
  @Nullable Object throwAfter(@Nullable Object result) {
    if (result instanceof CompletableFuture<?> future) {
      return future.whenComplete((_, _) -> throwIfHeld());
    }
    if (result != null && kind != ReturnKind.BLOCKING) {
      return ReactorSupport.afterSuccess(result, this::throwIfHeld);
    }
    throwIfHeld();
    return result;
  }

  private void throwIfHeld() {
    CodecException refusal = held.getAndSet(null);
    if (refusal != null) {
      throw refusal;
    }
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class ReactorSupport {
    /** Spring presents a suspending function as a Mono too. */
    static Object afterSuccess(Object result, Runnable check) {
      if (result instanceof Mono<?> mono) {
        return mono.doOnSuccess(_ -> check.run());
      }
      check.run();
      return result;
    }
  }
}
