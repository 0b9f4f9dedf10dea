/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.async.Completions;
import dev.paddock.internal.claim.Circuit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one of the application's reads through the engine's circuit breaker. A custom writer or
 * factory may reach another server for each caller, so its reads are always sent.
 */
final class GuardedRead {
  private final @Nullable Circuit circuit;
  private final Runnable onFailure;
  private final Supplier<CompletableFuture<?>> readAgain;
  private final Supplier<CompletableFuture<?>> retrieveAgain;
  private final long startNanos = System.nanoTime();

  GuardedRead(AdoptedRead read, Runnable onFailure) {
    this(
        read.circuit(),
        onFailure,
        () -> completedFuture(read.readAgain() != null),
        read::retrieveAgain);
  }

  GuardedRead(
      @Nullable Circuit circuit,
      Runnable onFailure,
      Supplier<CompletableFuture<?>> readAgain,
      Supplier<CompletableFuture<?>> retrieveAgain) {
    this.circuit = circuit;
    this.readAgain = readAgain;
    this.retrieveAgain = retrieveAgain;
    this.onFailure = onFailure;
  }

  <T> T get(Supplier<T> command) {
    RuntimeException rejection = rejection();
    if (rejection != null) {
      throw rejection;
    }
    try {
      T reply = command.get();
      onAnswer();
      return reply;
    } catch (RuntimeException e) {
      onFailure(e, readAgain);
      throw e;
    }
  }

  CompletableFuture<?> retrieve(Supplier<CompletableFuture<?>> command) {
    RuntimeException rejection = rejection();
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    CompletableFuture<?> reply;
    try {
      reply = command.get();
    } catch (RuntimeException e) {
      onFailure(e, retrieveAgain);
      throw e;
    }
    return reply.whenComplete(
        (value, failure) -> {
          if (failure == null) {
            onAnswer();
          } else {
            onFailure(Completions.unwrap(failure), retrieveAgain);
          }
        });
  }

  private @Nullable RuntimeException rejection() {
    Throwable timeout = circuit == null ? null : circuit.openedBy();
    if (timeout == null) {
      return null;
    }
    onFailure.run();
    return ClientFailures.like(timeout);
  }

  private void onAnswer() {
    if (circuit != null) {
      circuit.answered();
    }
  }

  /** The probe uses the kind of connection that failed, since another kind may be working. */
  private void onFailure(Throwable failure, Supplier<CompletableFuture<?>> again) {
    // An interrupt is the caller's own doing, and says nothing about Redis.
    if (circuit == null || Thread.currentThread().isInterrupted()) {
      return;
    }
    onFailure.run();
    if (ClientFailures.isTimeout(failure)) {
      circuit.timedOut(
          failure,
          Duration.ofNanos(System.nanoTime() - startNanos),
          () ->
              completedFuture(true)
                  .thenCompose(ignored -> again.get())
                  .handle((value, error) -> error == null || !ClientFailures.isTimeout(error)));
    } else {
      circuit.failed(failure);
    }
  }
}
