/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Prints progress, and ends the simulation at its time limit or on Ctrl-C. Thread-safe. */
final class Progress {
  static final long PRINT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** How long the JVM waits after Ctrl-C for the current runs and the report. */
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 30;

  private final long beginNanos = System.nanoTime();
  private final long limitNanos;
  private final @Nullable PrintWriter out;
  private final AtomicLong nextPrintNanos = new AtomicLong(PRINT_INTERVAL_NANOS);
  private final CountDownLatch reportPrinted = new CountDownLatch(1);
  private volatile boolean interrupted;

  /** Starts the clock. Progress is not printed if the writer is null. */
  Progress(long limitNanos, @Nullable PrintWriter out) {
    this.limitNanos = limitNanos;
    this.out = out;
  }

  /** Prints a progress line if one is due, and returns whether the simulation should stop. */
  boolean shouldStop(LongSupplier worlds) {
    long elapsed = System.nanoTime() - beginNanos;
    long next = nextPrintNanos.get();
    if (out != null
        && elapsed >= next
        && nextPrintNanos.compareAndSet(next, elapsed + PRINT_INTERVAL_NANOS)) {
      out.println(line(worlds.getAsLong(), elapsed));
      out.flush();
    }
    return interrupted || elapsed >= limitNanos;
  }

  static String line(long worlds, long elapsedNanos) {
    double seconds = elapsedNanos / 1e9;
    return String.format(
        Locale.ROOT,
        "%,d worlds in %.0f s, %,.0f a minute",
        worlds,
        seconds,
        worlds / seconds * 60);
  }

  double elapsedSeconds() {
    return (System.nanoTime() - beginNanos) / 1e9;
  }

  boolean isInterrupted() {
    return interrupted;
  }

  /** Makes the simulation stop after its current runs. */
  void interrupt() {
    interrupted = true;
  }

  Thread installShutdownHook() {
    Thread hook =
        new Thread(
            () -> {
              interrupt();
              try {
                // Ignore a timeout, and let the JVM exit without a report.
                var _ = reportPrinted.await(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            },
            "simulation-exit");
    Runtime.getRuntime().addShutdownHook(hook);
    return hook;
  }

  void onReportPrinted(Thread hook) {
    reportPrinted.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      return;
    }
  }
}
