/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.redis.KeyTracker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The life of one tracking connection, and the echoes that show whether its reports are current.
 *
 * <p>An <em>echo</em> watches a key of this session, writes that key through the application's
 * connection, and waits for the report of the write. Redis reports in order. An echo therefore
 * proves that tracking is on, that both connections reach the same server, and that every change
 * from before the echo began has been reported.
 */
final class TrackingSession {
  private static final long MAX_ECHO_AGE_NANOS = SECONDS.toNanos(1);

  /** The session ends if an echo is not reported within this time. */
  private static final long ECHO_TIMEOUT_NANOS = SECONDS.toNanos(5);

  private final KeyTracker tracker;
  private final Environment environment;
  private final Consumer<KeyRange> dropCopies;
  private final KeyRange echoKey;
  private final AtomicBoolean ended = new AtomicBoolean();

  /** The reply or report that the running echo waits for. Ending the session fails it. */
  private volatile CompletableFuture<?> awaited = new CompletableFuture<>();

  /** Completes with true at the echo's report, or with false if a flush has cancelled its watch. */
  private volatile CompletableFuture<Boolean> echoReport = new CompletableFuture<>();

  private volatile long currentUntilNanos;

  TrackingSession(KeyTracker tracker, Environment environment, Consumer<KeyRange> dropCopies) {
    this.tracker = tracker;
    this.environment = environment;
    this.dropCopies = dropCopies;
    this.echoKey = new KeyRange("pdk:near:" + Long.toHexString(environment.randomLong()), false);
    this.currentUntilNanos = environment.nanoTime();
  }

  CompletableFuture<?> open() {
    return tracker.open(this::onChange, () -> end("the tracking connection was lost"));
  }

  /** Returns whether every change that is more than a second old has been reported. */
  boolean isCurrent(long nowNanos) {
    return nowNanos - currentUntilNanos < 0 && !ended.get();
  }

  boolean hasEnded() {
    return ended.get();
  }

  CompletableFuture<Long> watch(KeyRange key) {
    return tracker.watch(key);
  }

  /**
   * Runs one echo. The report ends it, because the write's own reply may queue behind large values.
   * Without a report, the result waits for that reply even after a timeout, so that no second write
   * queues behind it on a stalled connection.
   */
  CompletableFuture<?> echo() {
    long startNanos = environment.nanoTime();
    Environment.Timer timeout =
        environment.schedule(
            () ->
                end(
                    "Redis did not report a test write within 5 seconds."
                        + " It may be stalled or failing over, or lack RESP3"),
            ECHO_TIMEOUT_NANOS);
    return failAtEnd(watch(echoKey).copy())
        .thenCompose(timeToLive -> writeAndAwaitReport())
        .whenComplete((@Nullable Boolean reported, @Nullable Throwable failure) -> {
          timeout.cancel();
          if (Boolean.TRUE.equals(reported)) {
            currentUntilNanos = startNanos + MAX_ECHO_AGE_NANOS;
          }
        });
  }

  private CompletableFuture<Boolean> writeAndAwaitReport() {
    CompletableFuture<Boolean> report = failAtEnd(new CompletableFuture<>());
    echoReport = report;
    return tracker.writeEcho(echoKey, report).thenCompose(written -> report);
  }

  private <T> CompletableFuture<T> failAtEnd(CompletableFuture<T> step) {
    awaited = step;
    if (ended.get()) {
      step.completeExceptionally(new IllegalStateException("the tracking connection was closed"));
    }
    return step;
  }

  private void onChange(KeyRange range) {
    if (range.equals(echoKey)) {
      echoReport.complete(true);
      return;
    }
    dropCopies.accept(range);
    if (range.isPattern()) {
      echoReport.complete(false);
    }
  }

  /** Closes the connection, drops all copies, and fails a running echo with the reason. */
  void end(String reason) {
    if (ended.compareAndSet(false, true)) {
      awaited.completeExceptionally(new IllegalStateException(reason));
      tracker.close();
      dropCopies.accept(KeyRange.ALL);
    }
  }
}
