/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.Degraded.How;
import dev.paddock.Otherwise;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.entry.LoadedValue;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.ReadCallbacks;
import dev.paddock.internal.cache.protocol.StoredEntry;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Gives a stale value, a fallback or an exception to a caller that gets no fresh value. */
public final class FallbackHandler<K, V> {
  public enum Reason {
    MAX_WAIT,
    QUEUE_TIMEOUT,
    QUEUE_FULL,
    LOADS_TIMING_OUT,
    HARD_TIMEOUT,
    MAX_LOAD_TIME,
    COOL_DOWN,
    LOAD_FAILED,
    /** The caller's own loader threw. Its fallback function is skipped, to expose the error. */
    OWN_LOAD_FAILED
  }

  private final CacheContext<K, V> cache;
  private final ReadCallbacks<K, V> readCallbacks;
  private final WaitPolicy waitPolicy;
  private final WaitExceptions exceptions;

  public FallbackHandler(
      CacheContext<K, V> cache,
      ReadCallbacks<K, V> readCallbacks,
      WaitPolicy waitPolicy,
      WaitExceptions exceptions) {
    this.cache = cache;
    this.readCallbacks = readCallbacks;
    this.waitPolicy = waitPolicy;
    this.exceptions = exceptions;
  }

  public void answer(
      Call<K, V> call, Reason reason, Duration retryAfter, @Nullable Throwable cause) {
    if (serveStale(call) || (reason != Reason.OWN_LOAD_FAILED && runFallback(call))) {
      return;
    }
    if (reason != Reason.OWN_LOAD_FAILED && reason != Reason.LOAD_FAILED) {
      cache.events().onDegraded(call.storeKey, How.FAILED);
    }
    if (cause == null || reason == Reason.OWN_LOAD_FAILED || !call.hasClaimant()) {
      call.fail(exceptions.of(call, reason, retryAfter, cause));
      return;
    }
    RuntimeException withoutCause = exceptions.of(call, Reason.COOL_DOWN, retryAfter, null);
    passFailure(
        call,
        new Claim.Failure(waitPolicy.blankOf(cause)::create, null, withoutCause),
        blank -> call.fail(exceptions.of(call, reason, retryAfter, blank)),
        () -> call.fail(withoutCause));
  }

  /**
   * Ends a call's wait for a permit, because the loads ahead of it keep timing out.
   *
   * @param timeout the key's latest timeout exception, if any. It replaces the usual rejection,
   *     because without a load limit the caller's own load would probably have timed out too
   */
  public void refusePermit(Call<K, V> call, Claim.@Nullable Failure timeout) {
    if (timeout == null || hasFallback(call)) {
      answer(call, Reason.LOADS_TIMING_OUT, Duration.ZERO, null);
      return;
    }
    cache.events().onDegraded(call.storeKey, How.FAILED);
    RuntimeException refusal = exceptions.of(call, Reason.LOADS_TIMING_OUT, Duration.ZERO, null);
    shareTimeout(call, timeout.withExceptionForOthers(refusal), () -> call.fail(refusal));
  }

  /**
   * Handles a call after another call's load has timed out. If the call has a stale value, it gets
   * that value. Failing that, if both calls have equal method arguments, the call gets the result
   * of its fallback function. If it has no such function, it fails with a {@link BlankFailure}.
   *
   * @param ifNotShared runs if the call does not share the failure
   */
  public void shareTimeout(Call<K, V> call, Claim.Failure timeout, Runnable ifNotShared) {
    if (serveStale(call)) {
      return;
    }
    passFailure(
        call,
        timeout,
        blank -> {
          if (!runFallback(call)) {
            call.fail(exceptions.of(call, Reason.LOAD_FAILED, Duration.ZERO, blank));
          }
        },
        ifNotShared);
  }

  /**
   * Creates a call's exception on its caller's side. The callbacks are unused for a {@code
   * ClaimCall}, whose caller creates the exception and acts on it.
   */
  private void passFailure(
      Call<K, V> call, Claim.Failure failure, Consumer<Throwable> ifShared, Runnable ifNotShared) {
    if (call.tryPassFailure(failure)) {
      return;
    }
    call.execute(() -> {
      Throwable blank = failure.exceptionFor(call.claimant());
      if (blank != null) {
        ifShared.accept(blank);
      } else {
        ifNotShared.run();
      }
    });
  }

  /** Answers with the result of the call's fallback function; false if it has none. */
  private boolean runFallback(Call<K, V> call) {
    if (!(call.options.otherwise() instanceof Otherwise.UseFallback<K, V> fallback)) {
      return false;
    }
    cache.events().onDegraded(call.storeKey, How.FALLBACK);
    call.execute(() -> {
      try {
        call.answerInline(LoadedValue.toLookup(fallback.function().apply(call.key)));
      } catch (Throwable e) {
        call.fail(e);
      }
    });
    return true;
  }

  public boolean hasFallback(Call<K, V> call) {
    return hasStale(call) || call.options.otherwise() instanceof Otherwise.UseFallback<K, V>;
  }

  public boolean hasStale(Call<K, V> call) {
    call.keepStaleFallback(cache.policy(), call.staleFallback());
    return call.staleFallback() != null;
  }

  /** Answers with the call's stale fallback value; false if it has none that is still usable. */
  public boolean serveStale(Call<K, V> call) {
    if (!hasStale(call)) {
      return false;
    }
    StoredEntry entry = requireNonNull(call.staleFallback());
    call.dropStaleFallback();
    cache.events().onDegraded(call.storeKey, How.STALE);
    call.execute(() -> readCallbacks.serveStaleEntry(call, entry));
    return true;
  }
}
