/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Coalesces requests to read the topology. One read runs at a time, followed by a short pause.
 * Requests that arrive during a read or its pause share one further read, and the pauses grow for
 * as long as requests keep arriving. A read may connect to every node, and a dead primary causes
 * requests for as long as it is down. Thread-safe.
 */
public final class TopologyRefresh {
  private static final long FIRST_PAUSE_NANOS = 200_000_000;
  private static final long MAX_PAUSE_NANOS = 1_000_000_000;

  private final Environment environment;
  private final Executor executor;
  private final Supplier<CompletionStage<?>> topologyReader;
  private final AtomicInteger requestCount = new AtomicInteger();
  private final Backoff pauses = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS);

  /** The {@code topologyReader} is called on the executor and must report its own failures. */
  public TopologyRefresh(
      Environment environment, Executor executor, Supplier<CompletionStage<?>> topologyReader) {
    this.environment = environment;
    this.executor = executor;
    this.topologyReader = topologyReader;
  }

  public static TopologyRefresh withBlockingReader(
      Environment environment, Executor executor, Runnable read) {
    return new TopologyRefresh(
        environment,
        executor,
        () -> {
          read.run();
          return CompletableFuture.completedFuture(true);
        });
  }

  /** Requests a read. Never blocks. */
  public void request() {
    if (requestCount.getAndIncrement() == 0) {
      try {
        executor.execute(this::readTopology);
      } catch (RejectedExecutionException closing) {
        requestCount.set(0);
      }
    }
  }

  private void readTopology() {
    requestCount.set(1);
    try {
      topologyReader.get().whenComplete((result, error) -> pauseBeforeNextRead());
    } catch (RuntimeException e) {
      pauseBeforeNextRead();
      throw e;
    }
  }

  private void pauseBeforeNextRead() {
    try {
      environment.schedule(this::endPause, pauses.nextJitteredNanos(environment.randomLong()));
    } catch (RejectedExecutionException closing) {
      requestCount.set(0);
    }
  }

  private void endPause() {
    if (requestCount.get() == 1) {
      pauses.reset();
    }
    if (requestCount.getAndSet(0) > 1) {
      request();
    }
  }
}
