/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;

/**
 * Measures the hits and misses of a {@code @Cacheable} method whose callers are virtual threads.
 */
public final class VirtualThreadCalls {
  private static final int THREADS = 256;
  private static final int WARM_KEYS = 1_000;
  private static final long LOAD_NANOS = 1_000_000;
  private static final byte[] VALUE = new byte[200];

  private final Testbed testbed;
  private final AnnotatedReader ours;
  private final AnnotatedReader plain;
  private final AtomicLong callCount = new AtomicLong();

  private VirtualThreadCalls(Testbed testbed, AnnotatedReader ours, AnnotatedReader plain) {
    this.testbed = testbed;
    this.ours = ours;
    this.plain = plain;
  }

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    String uri = testbed.server().uri();
    try (AnnotatedReader ours = new AnnotatedReader(uri, true);
        AnnotatedReader plain = new AnnotatedReader(uri, false)) {
      for (int i = 0; i < WARM_KEYS; i++) {
        plain.store("warm-" + i, VALUE);
      }
      VirtualThreadCalls run = new VirtualThreadCalls(testbed, ours, plain);
      return List.of(
          Rows.VIRTUAL_HIT.of(run.compare(call -> "warm-" + call % WARM_KEYS)),
          Rows.VIRTUAL_MISS.of(run.compare(call -> "cold-" + call)));
    } finally {
      testbed.server().console().command("FLUSHALL");
    }
  }

  private Pairs compare(LongFunction<String> keyOfCall) throws InterruptedException {
    Pairs rates = new Pairs();
    int pairs = testbed.scale().fillPairs();
    // The samples below zero are the warm-up.
    for (int i = -pairs; i < testbed.scale().samples() * pairs; i++) {
      double ourRate = callsPerSecond(ours, keyOfCall);
      double plainRate = callsPerSecond(plain, keyOfCall);
      if (i >= 0) {
        rates.add(ourRate, plainRate);
      }
    }
    return rates;
  }

  private double callsPerSecond(AnnotatedReader reader, LongFunction<String> keyOfCall)
      throws InterruptedException {
    int callsPerThread = Math.ceilDiv(testbed.scale().coldKeys(), THREADS);
    Callable<Boolean> caller =
        () -> {
          for (int i = 0; i < callsPerThread; i++) {
            reader.read(keyOfCall.apply(callCount.incrementAndGet()), VirtualThreadCalls::load);
          }
          return true;
        };
    long start = System.nanoTime();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Boolean> calls : threads.invokeAll(Collections.nCopies(THREADS, caller))) {
        calls.get();
      }
    } catch (ExecutionException e) {
      throw new BenchmarkException("a call on a virtual thread failed", e.getCause());
    }
    double rate = THREADS * callsPerThread * 1e9 / (double) (System.nanoTime() - start);
    awaitBackgroundPuts();
    return rate;
  }

  /** Keeps a sample's writes out of the next one. */
  private void awaitBackgroundPuts() throws InterruptedException {
    Object before;
    Object size = null;
    do {
      before = size;
      Thread.sleep(20);
      size = testbed.server().console().command("DBSIZE");
    } while (!Objects.equals(size, before));
  }

  private static byte[] load() {
    LockSupport.parkNanos(LOAD_NANOS);
    return VALUE;
  }
}
