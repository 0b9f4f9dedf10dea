/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

/** Calls that start at set times, whether or not earlier ones have ended. */
final class Timeline {
  private record Call(long dueNanos, Runnable action) {}

  private final List<Call> calls = new ArrayList<>();

  void scheduleAt(long nanos, Runnable action) {
    calls.add(new Call(nanos, action));
  }

  /** Starts each call at its time and waits for all of them. Throws if one fails. */
  void play() throws InterruptedException {
    calls.sort(Comparator.comparingLong(Call::dueNanos));
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<?>> ends = new ArrayList<>();
      long start = System.nanoTime();
      for (Call call : calls) {
        NANOSECONDS.sleep(start + call.dueNanos - System.nanoTime());
        ends.add(threads.submit(call.action));
      }
      for (Future<?> end : ends) {
        end.get(Testbed.TIMEOUT.toNanos(), NANOSECONDS);
      }
    } catch (ExecutionException e) {
      throw new BenchmarkException("a call failed: " + e.getCause(), e.getCause());
    } catch (TimeoutException e) {
      throw new BenchmarkException("a call did not end within " + Testbed.TIMEOUT, e);
    } finally {
      threads.shutdownNow();
    }
  }

  /** Sleeps to simulate the work of a load. */
  static void pause(long nanos) {
    try {
      NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkException("a load was interrupted", e);
    }
  }
}
