/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import dev.paddock.internal.cache.protocol.AcquireReply;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One caller's request to load a key. Its futures complete inside the engine, so their dependents
 * must be quick or move to {@link Protector#executor()}.
 */
public interface Claim {
  sealed interface Answer permits Grant, Value, Failure, NotGranted {}

  /** The serialized value that another caller has loaded or stored. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Value(byte[] bytes) implements Answer {}

  /**
   * The failure of another load in this process, shared during a failure backoff or an overload.
   *
   * @param blank creates an exception of the same kind for one caller, or returns null if it cannot
   * @param arguments only callers with these method arguments share the failure; null if all do
   * @param forOtherCallers the exception for a caller that does not share it; null if that caller
   *     loads for itself
   */
  record Failure(
      Supplier<@Nullable Throwable> blank,
      @Nullable List<?> arguments,
      @Nullable RuntimeException forOtherCallers)
      implements Answer {
    public Failure withExceptionForOthers(RuntimeException refusal) {
      return new Failure(blank, arguments, refusal);
    }

    /**
     * Returns a caller's own exception, or null if it does not share this failure. Call it on that
     * caller's thread or with its thread-local state, because it runs the application's {@code
     * equals} methods and constructors.
     */
    public @Nullable Throwable exceptionFor(Claimant caller) {
      return isSharedWith(caller) ? blank.get() : null;
    }

    private boolean isSharedWith(Claimant caller) {
      try {
        return arguments == null
            || (caller.arguments() != null
                && Arrays.deepEquals(caller.arguments().toArray(), arguments.toArray()));
      } catch (RuntimeException | StackOverflowError e) {
        // Treat the arguments as different: a broken equals must not fail the call.
        return false;
      }
    }
  }

  /**
   * The answer when there is no value or grant, and waiting longer would not help.
   *
   * @param reply the store's reason for not granting a refresh, if it gave one
   */
  record NotGranted(@Nullable AcquireReply reply) implements Answer {}

  /**
   * Returns the answer, which fails with the exception that {@code Cache.get} would throw.
   * Cancelling it withdraws an unanswered claim.
   */
  CompletableFuture<Answer> answer();

  /** Completes when the caller starts to wait for another load or for a permit. */
  CompletableFuture<?> whenWaitStarts();

  /**
   * Blocks until a claim's answer is complete, and returns it. An interrupt withdraws the claim,
   * and the thread keeps its interrupt flag.
   */
  static CompletableFuture<Answer> await(CompletableFuture<Answer> answer) {
    try {
      answer.handle((found, failure) -> true).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      answer.cancel(false);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
    return answer;
  }
}
