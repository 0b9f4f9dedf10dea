/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.core.NestedExceptionUtils;

/**
 * A vetoed result or an exception, and the rule for which waiters may share it.
 *
 * <p>It may be specific to its caller, and nobody evicts what is never cached. So a waiter shares
 * it only if it asked the same question before the load began and, unless the result is null, the
 * previous load by another caller ended the same way. A herd then costs two loads per process.
 */
public final class Outcome {
  /** In an {@link UnstoredResult}: asking the cache again is pointless. */
  public static final Object UNAVAILABLE = new Object();

  /** In an {@link UnstoredResult}: the wait ended without any load's result. */
  public static final Object UNANSWERED = new Object();

  /** The latest outcome per key hash. A collision only costs loads. */
  private static final AtomicReferenceArray<Trace> RECENT = new AtomicReferenceArray<>(1024);

  /** Calls in progress per key hash, so that a vetoed result is serialized only for a herd. */
  private static final AtomicIntegerArray CALLS = new AtomicIntegerArray(RECENT.length());

  private record Trace(int key, int fingerprint, long endNanos, AtomicBoolean retried) {}

  /** Carries a failed outcome through the engine. */
  public static final class Failure extends ThrowableWrapper {
    private static final long serialVersionUID = 1;

    final transient Outcome outcome;

    private Failure(Outcome outcome, Throwable thrown) {
      super(thrown);
      this.outcome = outcome;
    }
  }

  private final Caller caller;
  private final long startNanos;
  private final @Nullable Object value;
  private final @Nullable Throwable failure;
  private final byte @Nullable [] snapshot;
  private final long loadNanos;

  /** Whether a waiter could not use this outcome. */
  private final AtomicBoolean retried = new AtomicBoolean();

  /** Whether this load follows one that stored nothing and left its waiters without an answer. */
  private final boolean second;

  private final boolean repeated;

  /** Whether the previous load had another result, so that a third one would help nobody. */
  private final boolean varies;

  Outcome(
      ProtectedEntry entry,
      Caller caller,
      long startNanos,
      @Nullable Object value,
      @Nullable Throwable failure) {
    this.caller = caller;
    this.startNanos = startNanos;
    this.loadNanos = System.nanoTime() - startNanos;
    this.value = value;
    this.failure = failure;
    this.snapshot = value == null || CALLS.get(slot(entry)) < 2 ? null : entry.snapshot(value);
    int key = entry.id().hashCode();
    int fingerprint =
        failure != null ? original(failure).getClass().hashCode() : Arrays.hashCode(snapshot);
    Trace previous =
        RECENT.getAndSet(slot(entry), new Trace(key, fingerprint, System.nanoTime(), retried));
    if (previous == null || previous.key != key) {
      second = false;
      repeated = false;
      varies = false;
    } else {
      boolean waited = caller.beganBefore(previous.endNanos);
      // A caller that has just arrived may win the lease before those that retry.
      second = waited || (previous.retried.get() && startNanos - previous.endNanos < loadNanos);
      repeated = waited && previous.fingerprint == fingerprint;
      varies = second && value != null && previous.fingerprint != fingerprint;
    }
  }

  /** Counts a call that could share a vetoed result, until the returned task is run. */
  public static Runnable expect(ProtectedEntry entry, Caller caller) {
    if (!caller.isVetoable()) {
      return () -> {};
    }
    int slot = slot(entry);
    CALLS.incrementAndGet(slot);
    return () -> CALLS.decrementAndGet(slot);
  }

  private static int slot(ProtectedEntry entry) {
    return Math.floorMod(entry.id().hashCode(), RECENT.length());
  }

  /** Returns the outcome inside what a {@link ProtectedEntry} threw, or null. */
  static @Nullable Outcome in(Throwable thrown) {
    if (thrown instanceof UnstoredResult unstored && unstored.result() instanceof Outcome outcome) {
      return outcome;
    }
    return thrown instanceof Failure failed ? failed.outcome : null;
  }

  /** Whether a loader ended this way because its caller cancelled it. */
  public static boolean isCancellation(Throwable thrown) {
    Outcome outcome = in(thrown);
    return outcome != null && outcome.isCancellation();
  }

  /** Strips Spring's wrappers from a method's exception. */
  static Throwable original(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return cause != null
            && (thrown instanceof ThrowableWrapper || thrown instanceof ValueRetrievalException)
        ? original(cause)
        : thrown;
  }

  RuntimeException toException() {
    return failure == null || isCancellation()
        ? new UnstoredResult(this)
        : new Failure(this, original(failure));
  }

  /** A caller that gives up says nothing about the source, so it starts no failure backoff. */
  boolean isCancellation() {
    return failure != null
        && NestedExceptionUtils.getMostSpecificCause(failure) instanceof CancellationException;
  }

  boolean isFailure() {
    return failure != null;
  }

  /**
   * Whether callers keep arriving while loads keep failing. Each of them would wait for the rest of
   * one load and all of the next, and hold its thread for twice as long as without Paddock.
   */
  boolean keepsFailingFor(Caller waiter) {
    return failure != null && second && !isCancellation() && !waiter.beganBefore(startNanos);
  }

  void onRetry() {
    retried.set(true);
  }

  /** How many loads like this one fit into a wait that ends with it. */
  int loadsIn(long waitedNanos) {
    return (int) Math.min(100, Math.max(1, Math.round((double) waitedNanos / (loadNanos + 1))));
  }

  /** Returns or throws what the method did. */
  @Nullable Object get() {
    if (failure != null) {
      throw SharedLoad.unchecked(failure);
    }
    return value;
  }

  /** Whether an outcome like this one could ever answer the waiter. */
  boolean suits(Caller waiter) {
    if (!waiter.asksSameAs(caller)) {
      return false;
    }
    if (failure == null) {
      return value == null || (snapshot != null && !varies && waiter.hasSameUserAs(caller));
    }
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    return !Caller.isSecurityType(original(failure).getClass())
        && !isCancellation()
        && !(root instanceof InterruptedException);
  }

  /**
   * Returns the waiter's own copy or throws the exception. Returns null if it may not be shared.
   */
  Cache.@Nullable ValueWrapper shareWith(Caller waiter, ProtectedEntry entry) {
    if (!entry.isUnambiguous()
        || !suits(waiter)
        || !waiter.beganBefore(startNanos)
        || !(repeated || (value == null && failure == null))) {
      return null;
    }
    if (value == null) {
      return new SimpleValueWrapper(get());
    }
    try {
      Object copy = entry.restore(requireNonNull(snapshot));
      return value.getClass().isInstance(copy) ? new SimpleValueWrapper(copy) : null;
    } catch (RuntimeException e) {
      // The application never deserializes such a result, so this is no error of its own.
      return null;
    }
  }
}
