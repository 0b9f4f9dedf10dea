/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jspecify.annotations.Nullable;

/** Runs code under many schedules of its threads, which Lincheck's model checker chooses. */
public final class Interleavings {
  private static final int COUNT = Integer.getInteger("paddock.lincheck.interleavings", 50);

  private Interleavings() {}

  /** Runs the scenario, with its assertions, under many thread interleavings. */
  public static void all(Runnable scenario) {
    Lincheck.runConcurrentTest(COUNT, scenario);
  }

  /** Asserts that the model checker finds the bug in a deliberately broken scenario. */
  public static void assertFound(String message, Runnable broken) {
    // Lincheck sometimes throws while it builds its error message. That counts as found too,
    // because it builds that error only after it has found a failing schedule.
    String unprinted = LincheckAssertionError.class.getName() + ".<init>";
    assertThatThrownBy(() -> all(broken))
        .satisfiesAnyOf(
            error -> assertThat(error).hasStackTraceContaining(message),
            error -> assertThat(error).hasStackTraceContaining(unprinted));
  }

  /** Runs the tasks concurrently, and fails with the first exception that one of them throws. */
  public static void atOnce(Runnable... all) {
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    List<Thread> threads = new ArrayList<>();
    for (Runnable each : all) {
      threads.add(
          new Thread(() -> {
            try {
              each.run();
            } catch (RuntimeException | Error e) {
              failure.compareAndSet(null, e);
            }
          }));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
    Throwable first = failure.get();
    if (first != null) {
      throw new AssertionError("a thread failed: " + first, first);
    }
  }

  public static void check(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(what);
    }
  }
}
