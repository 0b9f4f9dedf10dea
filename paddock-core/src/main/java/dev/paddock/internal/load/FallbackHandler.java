/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.Degraded.How;
import dev.paddock.Otherwise;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.entry.LoadedValue;
import dev.paddock.spi.StoredEntry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Gives a stale value, a fallback or an exception to a caller that gets no fresh value. */
final class FallbackHandler<K, V> {
  enum Reason {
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
  private final WaitExceptions exceptions;

  FallbackHandler(
      CacheContext<K, V> cache, ReadCallbacks<K, V> readCallbacks, WaitExceptions exceptions) {
    this.cache = cache;
    this.readCallbacks = readCallbacks;
    this.exceptions = exceptions;
  }

  void answer(Call<K, V> call, Reason reason, Duration retryAfter, @Nullable Throwable cause) {
    if (serveStale(call)) {
      return;
    }
    if (reason != Reason.OWN_LOAD_FAILED
        && call.options.otherwise() instanceof Otherwise.UseFallback<K, V> fallback) {
      cache.events().onDegraded(call.storeKey, How.FALLBACK);
      call.execute(
          () -> {
            try {
              call.answerInline(LoadedValue.toLookup(fallback.function().apply(call.key)));
            } catch (Throwable e) {
              call.fail(e);
            }
          });
      return;
    }
    if (reason != Reason.OWN_LOAD_FAILED && reason != Reason.LOAD_FAILED) {
      cache.events().onDegraded(call.storeKey, How.FAILED);
    }
    if (cause == null || !call.tryPassFailure(new Claim.Failure(cause, null, null))) {
      call.fail(exceptions.of(call, reason, retryAfter, cause));
    }
  }

  /**
   * Ends a call's wait for a permit, because the loads ahead of it keep timing out.
   *
   * @param timeout the key's latest timeout exception, if any. It replaces the usual rejection,
   *     because without a load limit the caller's own load would probably have timed out too
   */
  void refusePermit(Call<K, V> call, Claim.@Nullable Failure timeout) {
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
   * of its fallback function. If it has no such function, it fails with the timeout.
   *
   * @param ifNotShared runs if the arguments differ. It is unused for a {@link ClaimCall}, whose
   *     caller compares the arguments itself
   */
  void shareTimeout(Call<K, V> call, Claim.Failure timeout, Runnable ifNotShared) {
    if (serveStale(call) || call.tryPassFailure(timeout)) {
      return;
    }
    call.execute(
        () -> {
          if (timeout.isSharedWith(call.claimant())) {
            answer(call, Reason.LOAD_FAILED, Duration.ZERO, timeout.thrown());
          } else {
            ifNotShared.run();
          }
        });
  }

  boolean hasFallback(Call<K, V> call) {
    return hasStale(call) || call.options.otherwise() instanceof Otherwise.UseFallback<K, V>;
  }

  boolean hasStale(Call<K, V> call) {
    call.keepStaleFallback(cache.policy(), call.staleFallback());
    return call.staleFallback() != null;
  }

  /** Answers with the call's stale fallback value; false if it has none that is still usable. */
  boolean serveStale(Call<K, V> call) {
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
