/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.context.CallerScope;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.ScopedThreadLocal;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.core.KotlinDetector;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Describes a cached call: its method and arguments, and its connection and transaction state. */
public final class Caller {
  public interface InterceptedCall {
    /** The call that the interceptor is serving on this thread, or null while the method runs. */
    ScopedThreadLocal<InterceptedCall> CURRENT = new ScopedThreadLocal<>();

    /** The innermost call whose method is running on this thread, whatever kind of cache it has. */
    ScopedThreadLocal<InterceptedCall> RUNNING = new ScopedThreadLocal<>();

    Caller caller();

    /** Returns what has been captured of the caller's thread-locals so far. */
    CallerScope scope();
  }

  private final Object method;
  private final @Nullable Object[] args;
  private final boolean isTimed;
  private final long startNanos = System.nanoTime();

  private final long threadId = Thread.currentThread().threadId();

  private final boolean holdsDbConnection;
  private final boolean inReadWriteTransaction;
  private final boolean hasDeferredPuts = ExpectedPut.threadHasDeferredPuts();
  private final CallTrace trace;

  /** Describes a call that does not come from an annotated method. */
  public Caller(Class<?> source, @Nullable Object[] args) {
    this(source, args, false, CallTrace.NONE);
  }

  public Caller(Object target, Method method, @Nullable Object[] args, CallTrace trace) {
    this(method, args, TimedMethods.isTimed(method, target), trace);
  }

  private Caller(Object method, @Nullable Object[] args, boolean isTimed, CallTrace trace) {
    this(
        method,
        args,
        isTimed,
        // Ignore this thread's connection for an async method, which resumes on another thread.
        !(method instanceof Method cached && ReturnKind.of(cached) != ReturnKind.BLOCKING)
            && DatabaseResources.mayHoldConnection(),
        TransactionSynchronizationManager.isActualTransactionActive()
            && !TransactionSynchronizationManager.isCurrentTransactionReadOnly(),
        trace);
  }

  private Caller(
      Object method,
      @Nullable Object[] args,
      boolean isTimed,
      boolean holdsDbConnection,
      boolean inReadWriteTransaction,
      CallTrace trace) {
    this.method = method;
    this.args = args;
    this.isTimed = isTimed;
    this.holdsDbConnection = holdsDbConnection;
    this.inReadWriteTransaction = inReadWriteTransaction;
    this.trace = trace;
  }

  /** Describes the current {@code sync} call, or else a direct {@code get(key, Callable)}. */
  public static Caller current(Object loader) {
    InterceptedCall call = InterceptedCall.CURRENT.get();
    return call != null ? call.caller() : new Caller(Cache.class, new Object[] {loader});
  }

  public Caller forSubscriber(ContextView context) {
    TransactionContext transaction = context.getOrDefault(TransactionContext.class, null);
    return new Caller(
        method,
        args,
        isTimed,
        transaction != null,
        inReadWriteTransaction
            || (transaction != null
                && transaction.isActualTransactionActive()
                && !transaction.isCurrentTransactionReadOnly()),
        trace.forSubscriber(context.getOrDefault(CallTrace.OBSERVATION_CONTEXT_KEY, null)));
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

  public Claimant toClaimant() {
    return new Claimant(
        method instanceof Method ? method : null,
        Arrays.asList(declaredArguments()),
        holdsDbConnection,
        System.nanoTime() - startNanos,
        /* loadsWithoutWaiting= */ false,
        // Whether the caller may block others. A read-write transaction can, through its row locks.
        () -> inReadWriteTransaction || ContendedLocks.areHeldBy(threadId),
        inReadWriteTransaction,
        hasDeferredPuts,
        isTimed,
        /* observer= */ null,
        /* batch= */ null);
  }

  /**
   * Returns the arguments without a suspend function's continuation, which differs for every call.
   */
  private @Nullable Object[] declaredArguments() {
    return method instanceof Method cached && KotlinDetector.isSuspendingFunction(cached)
        ? Arrays.copyOf(args, args.length - 1)
        : args;
  }

  public CallTrace trace() {
    return trace;
  }
}
