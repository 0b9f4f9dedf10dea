/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The circuit breaker for the application's own reads. Only timeouts of those reads open it. The
 * engine's commands do not count: they have a separate timeout, and may stall while reads work.
 */
public interface ReadCircuitBreaker {
  @Nullable Throwable lastTimeoutIfOpen();

  /** Reports that a caller ran its method after a failed read, instead of failing. */
  void onReadErrorIgnored();

  /**
   * Returns whether the application has ignored a failed read during this outage. If so, further
   * reads can fail fast without failing their callers.
   */
  boolean callersIgnoreReadErrors();

  void recordReply();

  /** Reports a failure other than a timeout. Such failures do not open the circuit breaker. */
  void recordFailure(Throwable failure);

  /**
   * Reports a timeout of the application's client.
   *
   * @param probe sends a cheap command, and completes with false if that times out too; may block
   */
  void recordTimeout(Throwable failure, Supplier<CompletableFuture<Boolean>> probe);
}
