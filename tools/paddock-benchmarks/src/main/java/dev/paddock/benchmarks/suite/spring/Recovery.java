/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.dao.QueryTimeoutException;

/**
 * Measures how soon a missing hot key is cached after its source has stalled. Calls keep arriving
 * whether or not earlier ones have been answered, so after the stall the source is overloaded
 * unless the cache holds them back.
 *
 * <p>All trials run at the same time, each with its own key and source. One thread drives their
 * arrivals and sources, in ticks of 10 ms in a normal run.
 */
public final class Recovery {
  private static final int TIMEOUT_TICKS = 200;
  private static final int QUERY_TICKS = 50;
  private static final int STALL_TICKS = 1_500;
  private static final int TICKS_AFTER_STALL = 10 * TIMEOUT_TICKS;
  private static final int TICKS_PER_CALL = 5;

  private final Testbed testbed;
  private final Duration tick;
  private final ExecutorService callers = Executors.newCachedThreadPool();
  private final List<AnnotatedReader> instances = new ArrayList<>();
  private final List<CompletableFuture<?>> calls = new ArrayList<>();

  private final class Trial {
    final String key = "recovery-" + UUID.randomUUID();
    final SaturatingSource source =
        new SaturatingSource(tick.multipliedBy(QUERY_TICKS), tick.multipliedBy(TIMEOUT_TICKS));
    final AtomicInteger errors = new AtomicInteger();
    final List<AnnotatedReader> fleet;
    final SplittableRandom arrivals;
    boolean cached;
    int uncachedTicks;

    Trial(List<AnnotatedReader> fleet, long seed) {
      this.fleet = fleet;
      this.arrivals = new SplittableRandom(seed);
    }

    void step(boolean stalled) {
      source.advance(tick.toNanos(), stalled);
      if (arrivals.nextInt(TICKS_PER_CALL) == 0) {
        AnnotatedReader instance = fleet.get(arrivals.nextInt(fleet.size()));
        calls.add(CompletableFuture.runAsync(() -> call(instance, stalled), callers));
      }
      if (!stalled && !cached) {
        uncachedTicks++;
        cached =
            Long.valueOf(1)
                .equals(
                    testbed.server().console().command("EXISTS", AnnotatedReader.KEY_PREFIX + key));
      }
    }

    private void call(AnnotatedReader instance, boolean duringStall) {
      try {
        instance.read(key, source);
      } catch (QueryTimeoutException e) {
        errors.addAndGet(duringStall ? 0 : 1);
      }
    }
  }

  private Recovery(Testbed testbed) {
    this.testbed = testbed;
    this.tick = Duration.ofMillis(testbed.scale().queryTimeoutMillis()).dividedBy(TIMEOUT_TICKS);
  }

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    Recovery run = new Recovery(testbed);
    try {
      return run.runTrials();
    } finally {
      run.callers.shutdownNow();
      run.instances.forEach(AnnotatedReader::close);
    }
  }

  private List<ResultLine> runTrials() throws InterruptedException {
    List<Trial> ours = prepareTrials(true);
    List<Trial> plain = prepareTrials(false);
    List<Trial> all = Stream.concat(ours.stream(), plain.stream()).toList();
    long next = System.nanoTime();
    for (int i = 0; i < STALL_TICKS + TICKS_AFTER_STALL; i++) {
      next += tick.toNanos();
      NANOSECONDS.sleep(next - System.nanoTime());
      for (Trial trial : all) {
        trial.step(i < STALL_TICKS);
      }
    }
    awaitCalls(all);
    int longest = ours.stream().mapToInt(trial -> trial.uncachedTicks).max().orElseThrow();
    return List.of(
        Rows.recoveryTime(testbed.scale()).of(tick.multipliedBy(longest).toNanos() / 1e6),
        Rows.UNCACHED_KEYS.ofCounts(countUncached(ours), countUncached(plain)),
        Rows.RECOVERY_ERRORS.ofCounts(errors(ours), errors(plain)));
  }

  /**
   * Starts a fleet and returns its trials. Each instance first runs one load at normal speed, so
   * that Paddock knows the usual load time.
   */
  private List<Trial> prepareTrials(boolean withPaddock) {
    List<AnnotatedReader> fleet = new ArrayList<>();
    for (int i = 0; i < testbed.scale().processes(); i++) {
      AnnotatedReader instance = new AnnotatedReader(testbed.server().uri(), withPaddock);
      instances.add(instance);
      fleet.add(instance);
      instance.read(
          "healthy-" + UUID.randomUUID(),
          () -> {
            LockSupport.parkNanos(QUERY_TICKS * tick.toNanos());
            return Payload.value();
          });
    }
    return IntStream.range(0, testbed.scale().throughputPairs())
        .mapToObj(seed -> new Trial(fleet, seed))
        .toList();
  }

  /** Lets the last queries end, and fails if a call threw anything but a query's timeout. */
  private void awaitCalls(List<Trial> trials) throws InterruptedException {
    var ended =
        CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
            .orTimeout(Testbed.TIMEOUT.toNanos(), NANOSECONDS);
    while (!ended.isDone()) {
      NANOSECONDS.sleep(tick.toNanos());
      trials.forEach(trial -> trial.source.advance(tick.toNanos(), false));
    }
    try {
      ended.get();
    } catch (ExecutionException e) {
      throw new BenchmarkException("a call failed or did not end", e.getCause());
    }
  }

  private static int countUncached(List<Trial> trials) {
    return trials.stream().mapToInt(trial -> trial.cached ? 0 : 1).sum();
  }

  private static int errors(List<Trial> trials) {
    return trials.stream().mapToInt(trial -> trial.errors.get()).sum();
  }
}
