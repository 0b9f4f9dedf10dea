/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.context.FatalErrors;
import dev.paddock.spring.boot.internal.context.ScopedThreadLocal;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Turns a load into the future or publisher that a method returns. A publisher loads when it is
 * subscribed to, in its subscriber's context, and no thread blocks while it waits.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class AsyncLoadAdapter {
  /** How many nested calls may complete on one stack before the rest move to another thread. */
  private static final int MAX_COMPLETION_DEPTH = 24;

  private static final ScopedThreadLocal<Integer> COMPLETION_DEPTH = new ScopedThreadLocal<>();

  private final CacheOperationInvoker invoker;
  private final Method method;
  private final Function<ContextView, MethodLoad> loadFactory;

  /** Whether a load may outlive its subscriber's transaction, as in Paddock's own caches. */
  private final boolean mayOutliveTransaction;

  /** The method's publisher. Subscribers share it, because the invoker can be called only once. */
  private final Supplier<Object> methodPublisher;

  AsyncLoadAdapter(
      CacheOperationInvoker invoker,
      Method method,
      boolean mayOutliveTransaction,
      Function<ContextView, MethodLoad> loadFactory) {
    this.invoker = invoker;
    this.method = method;
    this.mayOutliveTransaction = mayOutliveTransaction;
    this.loadFactory = loadFactory;
    SingletonSupplier<CompletableFuture<Object>> once =
        SingletonSupplier.of(
            () -> CompletableFuture.supplyAsync(this::invokeMethod, Runnable::run));
    this.methodPublisher = () -> once.obtain().join();
  }

  private Object invokeMethod() {
    return requireNonNull(invoker.invoke(), () -> method + " returned null");
  }

  @SuppressWarnings("unchecked")
  CompletableFuture<?> loadAsFuture() {
    MethodLoad load = loadFactory.apply(Context.empty());
    return withCancellation(
        load,
        load.getOrLoadAsync(innermost -> (CompletableFuture<@Nullable Object>) invokeMethod()));
  }

  /** Adapts a Kotlin suspend function, which Spring's proxy has turned into a cold Mono. */
  Mono<?> loadForSuspendFunction() {
    Mono<?> body = (Mono<?>) invokeMethod();
    return loadAsMono(() -> body);
  }

  Object loadAsPublisher(boolean hasOldValue) {
    ReactiveAdapter adapter =
        requireNonNull(
            ReactiveAdapterRegistry.getSharedInstance().getAdapter(method.getReturnType()));
    return adapter.fromPublisher(
        adapter.isMultiValue()
            ? loadAsFlux(() -> Flux.from(adapter.toPublisher(methodPublisher.get())), hasOldValue)
            : loadAsMono(() -> Mono.from(adapter.toPublisher(methodPublisher.get()))));
  }

  private Mono<Object> loadAsMono(Supplier<Mono<?>> body) {
    return Mono.deferContextual(subscriber -> {
      MethodLoad load = loadFactory.apply(subscriber);
      return Mono.fromFuture(
          withCancellation(
              load,
              load.getOrLoadAsync(innermost -> {
                Context context =
                    mayOutliveTransaction
                        ? Caller.withoutTransaction(subscriber)
                        : Context.of(subscriber);
                CompletableFuture<@Nullable Object> running =
                    body.get()
                        .cast(Object.class)
                        .contextWrite(context.putNonNull(ActiveLoad.class, innermost))
                        .toFuture();
                if (!mayOutliveTransaction) {
                  load.whenCancelled().thenRun(() -> running.cancel(false));
                }
                return running;
              })));
    });
  }

  /**
   * Returns a Flux for the load. As in Spring, the caller that runs the method gets each element as
   * it is emitted. For Paddock's own caches and for the reload of an old value, the elements are
   * buffered instead. If a reload fails partway, its caller must still get the old value.
   */
  private Flux<Object> loadAsFlux(Supplier<Flux<Object>> body, boolean hasOldValue) {
    if (mayOutliveTransaction || hasOldValue) {
      return loadAsMono(() -> body.get().collectList())
          .flatMapIterable(AsyncLoadAdapter::toIterable);
    }
    return Flux.create(sink -> {
      AtomicBoolean streamed = new AtomicBoolean();
      loadAsMono(
              () -> {
                streamed.set(true);
                return body.get().doOnNext(sink::next).collectList();
              })
          .filter(value -> !streamed.get())
          .flatMapIterable(AsyncLoadAdapter::toIterable)
          .subscribe(sink::next, sink::error, sink::complete, Context.of(sink.contextView()));
    });
  }

  private static Iterable<?> toIterable(Object cachedValue) {
    return cachedValue instanceof Iterable<?> all ? all : List.of(cachedValue);
  }

  private static CompletableFuture<@Nullable Object> withCancellation(
      MethodLoad load, CompletableFuture<@Nullable Object> loadResult) {
    CompletableFuture<@Nullable Object> result = withUnwrappedFailure(load, loadResult);
    result.whenComplete((value, failure) -> {
      if (result.isCancelled()) {
        load.cancel();
      }
    });
    return result;
  }

  static CompletableFuture<@Nullable Object> withUnwrappedFailure(
      MethodLoad load, CompletableFuture<@Nullable Object> loadResult) {
    CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
    loadResult.whenComplete((value, failure) -> {
      // Spring runs the method's other cache operations when the result completes.
      Runnable completion =
          () -> load.scope().completeResult(() -> complete(result, value, failure));
      int depth = requireNonNullElse(COMPLETION_DEPTH.get(), 0);
      if (depth < MAX_COMPLETION_DEPTH) {
        COMPLETION_DEPTH.runWith(depth + 1, completion);
      } else {
        load.executor().execute(completion);
      }
    });
    return result;
  }

  private static void complete(
      CompletableFuture<@Nullable Object> result,
      @Nullable Object value,
      @Nullable Throwable failure) {
    if (failure == null) {
      result.complete(value);
    } else {
      Throwable cause = FutureErrors.unwrap(failure);
      result.completeExceptionally(
          cause instanceof ThrowableWrapper || cause instanceof ClaimLoop.SharedFailureException
              ? FatalErrors.keepWrapped(SharedLoad.unwrapFailure(cause))
              : cause);
    }
  }
}
