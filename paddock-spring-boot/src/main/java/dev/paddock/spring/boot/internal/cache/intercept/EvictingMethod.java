/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs a method that has {@code beforeInvocation} evictions. A load may begin after an eviction,
 * and read the source before the method changes it. To keep that load from storing its outdated
 * value, the evicted keys' leases are revoked again when the method's result is complete.
 */
record EvictingMethod(Method method, CommitRevocations evictions) {
  private static final boolean HAS_REACTOR =
      ClassUtils.isPresent("reactor.core.publisher.Mono", EvictingMethod.class.getClassLoader());

  @Nullable Object invoke(CacheOperationInvoker invoker) {
    Object result;
    try {
      result = invoker.invoke();
    } catch (RuntimeException | Error e) {
      evictions.revokeAndWait();
      throw e;
    }
    Object followed =
        result instanceof CompletableFuture<?> future && returnTypeAccepts(CompletableFuture.class)
            ? thenRevoke(future.toCompletableFuture(), newRevokeAction())
            : HAS_REACTOR ? ReactorSupport.thenRevoke(result, this) : null;
    if (followed != null) {
      return followed;
    }
    evictions.revokeAndWait();
    return result;
  }

  private boolean returnTypeAccepts(Class<?> type) {
    return method.getReturnType().isAssignableFrom(type);
  }

  /**
   * Returns a non-blocking action that revokes the evicted keys' leases and may run on any thread.
   * If the evicting method was called from within a load, that load keeps its lease.
   */
  private Supplier<CompletableFuture<?>> newRevokeAction() {
    ActiveLoad load = ActiveLoad.current();
    return load == null
        ? evictions::revokeAsync
        : () -> load.<CompletableFuture<?>, RuntimeException>run(evictions::revokeAsync);
  }

  /**
   * Returns a future that completes after the work and the revocation. Unlike a dependent stage, it
   * does not wrap failures, and it propagates cancellation to the work.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // The outcome reaches the returned future.
  private static CompletableFuture<?> thenRevoke(
      CompletableFuture<?> work, Supplier<CompletableFuture<?>> revocation) {
    CompletableFuture<@Nullable Object> result =
        new CompletableFuture<>() {
          @Override
          public boolean cancel(boolean interrupt) {
            return work.cancel(interrupt) && super.cancel(interrupt);
          }
        };
    work.whenComplete((value, failure) ->
        CompletableFuture.completedFuture(revocation)
            .thenCompose(Supplier::get)
            .handle((revoked, unrevoked) ->
                failure == null ? result.complete(value) : result.completeExceptionally(failure)));
    return result;
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class ReactorSupport {
    /**
     * Appends the revocation to a Mono or Flux, and returns null for any other result. Spring
     * presents a suspending function as a Mono.
     */
    static @Nullable Object thenRevoke(@Nullable Object result, EvictingMethod method) {
      Mono<?> revocation = Mono.fromFuture(method.newRevokeAction());
      if (result instanceof Mono<?> mono && method.returnTypeAccepts(Mono.class)) {
        return Mono.usingWhen(Mono.just(mono), work -> work, work -> revocation);
      }
      if (result instanceof Flux<?> flux && method.returnTypeAccepts(Flux.class)) {
        return Flux.usingWhen(Mono.just(flux), work -> work, work -> revocation);
      }
      return null;
    }
  }
}
