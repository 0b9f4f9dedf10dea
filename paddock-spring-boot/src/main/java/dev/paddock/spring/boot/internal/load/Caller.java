/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import dev.paddock.internal.claim.Claimant;
import dev.paddock.spring.boot.internal.ResultKind;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** What is known about a call: what it holds, and whose uncached outcome it may use. */
public final class Caller {
  private static final String SECURITY = "org.springframework.security.";
  public static final String HOLDER = SECURITY + "core.context.SecurityContextHolder";
  private static final @Nullable Method SECURITY_CONTEXT =
      ClassUtils.isPresent(HOLDER, Caller.class.getClassLoader())
          ? ClassUtils.getMethodIfAvailable(
              ClassUtils.resolveClassName(HOLDER, Caller.class.getClassLoader()), "getContext")
          : null;

  private static final ThreadLocal<@Nullable Supplier<Caller>> CURRENT = new ThreadLocal<>();

  private final Object method;
  private final @Nullable Object[] args;
  private final long startNanos = System.nanoTime();

  @SuppressWarnings("deprecation") // Its replacement needs Java 19.
  private final long thread = Thread.currentThread().getId();

  private final boolean holdsConnection;
  private final boolean vetoable;
  private final boolean mayHaveWritten;
  private final @Nullable Object user;
  private final CallTrace trace;

  /**
   * Describes a call that the current thread is making.
   *
   * @param vetoable whether the method has {@code unless}; only then is the user looked up, which
   *     may load the HTTP session
   */
  public Caller(Object method, @Nullable Object[] args, boolean vetoable, CallTrace trace) {
    this(
        method,
        args,
        vetoable,
        // An asynchronous method does not run on this thread after a wait.
        !(method instanceof Method cached && ResultKind.of(cached) != ResultKind.BLOCKING)
            && HeldConnections.onThisThread(),
        TransactionSynchronizationManager.isActualTransactionActive()
            && !TransactionSynchronizationManager.isCurrentTransactionReadOnly(),
        SECURITY_CONTEXT == null || !vetoable
            ? null
            : ReflectionUtils.invokeMethod(SECURITY_CONTEXT, null),
        trace);
  }

  private Caller(
      Object method,
      @Nullable Object[] args,
      boolean vetoable,
      boolean holdsConnection,
      boolean mayHaveWritten,
      @Nullable Object user,
      CallTrace trace) {
    this.method = method;
    this.args = args;
    this.vetoable = vetoable;
    this.holdsConnection = holdsConnection;
    this.mayHaveWritten = mayHaveWritten;
    this.user = user;
    this.trace = trace;
  }

  /** Runs the interceptor's part of a call, or with null the method itself. */
  public static @Nullable Object during(
      @Nullable Supplier<Caller> caller, Supplier<@Nullable Object> task) {
    Supplier<Caller> outer = CURRENT.get();
    CURRENT.set(caller);
    try {
      return task.get();
    } finally {
      CURRENT.set(outer);
    }
  }

  /** Describes the {@code sync} call that is asking a cache to load, or else a call by hand. */
  public static Caller current(Object loader) {
    Supplier<Caller> caller = CURRENT.get();
    return caller != null
        ? caller.get()
        : new Caller(Cache.class, new Object[] {loader}, false, CallTrace.NONE);
  }

  /** Describes a subscription to the publisher that this call returned. */
  public Caller subscribing(ContextView context) {
    Object subscriber =
        context.stream()
            .filter(entry -> entry.getKey() instanceof Class<?> type && isSecurityType(type))
            .map(Map.Entry::getValue)
            .findAny()
            .orElse(user);
    return new Caller(
        method,
        args,
        vetoable,
        context.hasKey(TransactionContext.class),
        mayHaveWritten || context.hasKey(TransactionContext.class),
        subscriber,
        trace.subscribing(context.getOrDefault(CallTrace.CONTEXT_KEY, null)));
  }

  public static Context withoutTransaction(ContextView context) {
    String transactions = TransactionContext.class.getPackageName();
    Context rest = Context.of(context);
    for (Object key : context.stream().map(Map.Entry::getKey).toList()) {
      if (key instanceof Class<?> type && type.getPackageName().equals(transactions)) {
        rest = rest.delete(key);
      }
    }
    return rest;
  }

  static boolean isSecurityType(@Nullable Class<?> type) {
    return type != null
        && (type == SecurityException.class
            || type.getName().startsWith(SECURITY)
            || isSecurityType(type.getSuperclass()));
  }

  /** Describes this call to the engine. */
  public Claimant claimant() {
    return new Claimant(
        method instanceof Method ? method : null,
        holdsConnection,
        System.nanoTime() - startNanos,
        0,
        false,
        // A transaction that has written holds row locks.
        () -> mayHaveWritten || ContendedLocks.areHeldBy(thread));
  }

  CallTrace trace() {
    return trace;
  }

  boolean isVetoable() {
    return vetoable;
  }

  boolean beganBefore(long nanos) {
    return startNanos - nanos < 0;
  }

  /** A read-write transaction sees its own changes, so its calls are like no others. */
  boolean asksSameAs(Caller other) {
    return !mayHaveWritten
        && !other.mayHaveWritten
        && method.equals(other.method)
        && Arrays.deepEquals(args, other.args);
  }

  boolean hasSameUserAs(Caller other) {
    return Objects.equals(user, other.user);
  }
}
