/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.internal.cache.load.Caller;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Wraps an application's own cache interceptor, so that a cacheable {@link Mono} or {@link Flux}
 * loads on subscription, in its subscriber's Reactor context. For a {@code sync} operation, Spring
 * would subscribe during the call, with an empty context. A method that reads its user or tenant
 * from the context would then cache a wrong result.
 *
 * <p>Only the load is delayed. The key and condition are evaluated during the call, on the caller's
 * thread, because they may read its thread-locals.
 */
public final class ReactorContextInterceptor implements MethodInterceptor {
  private static final ThreadLocal<@Nullable CompletableFuture<?>> SUBSCRIPTION_FUTURE =
      new ThreadLocal<>();

  private final MethodInterceptor cacheInterceptor;

  public ReactorContextInterceptor(MethodInterceptor cacheInterceptor) {
    this.cacheInterceptor = cacheInterceptor;
  }

  /** Returns a future that completes once this call's publisher, if any, has a subscriber. */
  static CompletableFuture<?> whenSubscribed() {
    CompletableFuture<?> subscribed = SUBSCRIPTION_FUTURE.get();
    return subscribed == null ? CompletableFuture.completedFuture(true) : subscribed;
  }

  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    Class<?> returned = call.getMethod().getReturnType();
    if (returned != Mono.class && returned != Flux.class) {
      return invokeWithSubscriptionFuture(null, cacheInterceptor, call);
    }
    CompletableFuture<ContextView> subscribed = new CompletableFuture<>();
    Object result =
        invokeWithSubscriptionFuture(
            subscribed, cacheInterceptor, new ContextInvocation(call, subscribed));
    if (subscribed.getNumberOfDependents() == 0) {
      // Return the publisher unchanged, because no load is waiting for the subscriber's context.
      return result;
    }
    return withContext(
        result,
        context -> {
          subscribed.complete(Caller.withoutTransaction(context));
          return context;
        });
  }

  /**
   * Runs a call during which {@link #whenSubscribed} uses {@code future}. Each call sets its own
   * future, so that a nested cacheable method never waits for the outer method's subscriber.
   */
  private static @Nullable Object invokeWithSubscriptionFuture(
      @Nullable CompletableFuture<?> future, MethodInterceptor next, MethodInvocation call)
      throws Throwable {
    CompletableFuture<?> outer = SUBSCRIPTION_FUTURE.get();
    SUBSCRIPTION_FUTURE.set(future);
    try {
      return next.invoke(call);
    } finally {
      SUBSCRIPTION_FUTURE.set(outer);
    }
  }

  private static @Nullable Object withContext(
      @Nullable Object publisher, UnaryOperator<Context> change) {
    if (publisher instanceof Mono<?> mono) {
      return mono.contextWrite(change);
    }
    return publisher instanceof Flux<?> flux ? flux.contextWrite(change) : publisher;
  }

  private record ContextInvocation(
      MethodInvocation call, CompletableFuture<ContextView> subscriberContext)
      implements MethodInvocation {
    @Override
    public @Nullable Object proceed() throws Throwable {
      Object publisher = invokeWithSubscriptionFuture(null, MethodInvocation::proceed, call);
      return subscriberContext.isDone()
          ? withContext(
              publisher, own -> own.isEmpty() ? Context.of(subscriberContext.join()) : own)
          : publisher;
    }

    @Override
    public Method getMethod() {
      return call.getMethod();
    }

    @Override
    public @Nullable Object[] getArguments() {
      return call.getArguments();
    }

    @Override
    public @Nullable Object getThis() {
      return call.getThis();
    }

    @Override
    public AccessibleObject getStaticPart() {
      return call.getStaticPart();
    }
  }
}
