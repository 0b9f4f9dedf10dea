/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one of the application's reads through the engine's circuit breaker. A read might succeed
 * even while the breaker is open, so the read is rejected only if callers are known to tolerate
 * failed reads. A custom writer or factory may reach a different server for each caller, so its
 * reads are never rejected.
 */
public final class GuardedRead {
  private final Protector protector;
  private final @Nullable ReadCircuitBreaker circuitBreaker;
  private final Runnable onFailure;
  private final boolean callerIgnoresErrors;
  private final FactoryRoute route;
  private final byte[] key;

  public GuardedRead(
      Protector protector,
      @Nullable ReadCircuitBreaker circuitBreaker,
      boolean callerIgnoresErrors,
      FactoryRoute route,
      byte[] key,
      Runnable onFailure) {
    this.protector = protector;
    this.circuitBreaker = circuitBreaker;
    this.callerIgnoresErrors = callerIgnoresErrors;
    this.route = route;
    this.key = key;
    this.onFailure = onFailure;
  }

  public <T> T read(Supplier<T> command) {
    RuntimeException rejection = rejectIfCircuitOpen();
    if (rejection != null) {
      throw rejection;
    }
    try {
      T reply = command.get();
      recordReply();
      return reply;
    } catch (RuntimeException e) {
      onFailure(e, false);
      throw e;
    }
  }

  public CompletableFuture<?> readAsync(Supplier<CompletableFuture<?>> command) {
    RuntimeException rejection = rejectIfCircuitOpen();
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    CompletableFuture<?> reply;
    try {
      reply = command.get();
    } catch (RuntimeException e) {
      onFailure(e, true);
      throw e;
    }
    return reply.whenComplete((value, failure) -> {
      if (failure == null) {
        recordReply();
      } else {
        onFailure(FutureErrors.unwrap(failure), true);
      }
    });
  }

  private @Nullable RuntimeException rejectIfCircuitOpen() {
    Throwable timeout = circuitBreaker == null ? null : circuitBreaker.lastTimeoutIfOpen();
    if (timeout == null
        || !(callerIgnoresErrors || requireNonNull(circuitBreaker).callersIgnoreReadErrors())) {
      return null;
    }
    protector.suspectOutage();
    onFailure.run();
    return ClientTimeouts.copyTimeoutException(timeout);
  }

  private void recordReply() {
    if (circuitBreaker != null) {
      circuitBreaker.recordReply();
    }
  }

  /**
   * Reports a failed read to the circuit breaker. The breaker probes for recovery on the read's
   * connection, blocking or reactive, because one can be stuck while the other works.
   */
  private void onFailure(Throwable failure, boolean reactive) {
    if (ClientTimeouts.isTimeout(failure)) {
      protector.suspectOutage();
    }
    // Do not count an interrupted read as a failure, because it says nothing about Redis.
    if (circuitBreaker == null || Thread.currentThread().isInterrupted()) {
      return;
    }
    onFailure.run();
    if (ClientTimeouts.isTimeout(failure)) {
      circuitBreaker.recordTimeout(
          failure,
          () ->
              completedFuture(true)
                  .thenCompose(ignored -> route.probe(key, reactive))
                  .handle((value, error) -> error == null || !ClientTimeouts.isTimeout(error)));
    } else {
      circuitBreaker.recordFailure(failure);
    }
  }
}
