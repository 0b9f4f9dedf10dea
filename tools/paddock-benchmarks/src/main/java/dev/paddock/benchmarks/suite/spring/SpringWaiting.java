/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/** Measures cases in which waiting for another caller's load could slow a Spring application. */
public final class SpringWaiting {
  private static final int WEB_THREADS = 40;
  private static final int QUOTE_THREADS = 20;
  private static final int OUTAGE_CALLERS = 50;
  private static final int OUTAGE_KEYS = 5;

  /** Multiplies {@link Scale#sampleMillis}, so that a sample spans many expiries and loads. */
  private static final int SAMPLE_LENGTH_FACTOR = 25;

  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  private interface WebRequest {
    void run(int thread) throws Exception;
  }

  private record Sample(double perSecond, long errors) {}

  private final Scale scale;
  private final long sampleMillis;

  private SpringWaiting(Scale scale) {
    this.scale = scale;
    this.sampleMillis = SAMPLE_LENGTH_FACTOR * scale.sampleMillis();
  }

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    SpringWaiting run = new SpringWaiting(testbed.scale());
    List<ResultLine> lines = new ArrayList<>();
    try (WebShop ours = new WebShop(testbed.server().port(), true, LONG_TIMEOUT);
        WebShop plain = new WebShop(testbed.server().port(), false, LONG_TIMEOUT)) {
      testbed.log("  open-in-view");
      lines.addAll(run.measureOpenInView(ours, plain));
      testbed.log("  never-cached results");
      lines.add(run.measureNeverCached(ours, plain));
    }
    testbed.log("  hung Redis");
    lines.addAll(run.measureHungRedis());
    return lines;
  }

  private List<ResultLine> measureOpenInView(WebShop ours, WebShop plain)
      throws InterruptedException {
    WebRequest protectedPage = thread -> ours.servePage(thread % 2 == 0);
    WebRequest plainPage = thread -> plain.servePage(thread % 2 == 0);
    long ourErrors = runTraffic(WEB_THREADS, scale.warmUpMillis(), protectedPage).errors();
    long plainErrors = runTraffic(WEB_THREADS, scale.warmUpMillis(), plainPage).errors();
    Pairs rates = new Pairs();
    for (int i = 0; i < scale.samples() * scale.throughputPairs(); i++) {
      Sample with = runTraffic(WEB_THREADS, sampleMillis, protectedPage);
      Sample without = runTraffic(WEB_THREADS, sampleMillis, plainPage);
      rates.add(with.perSecond(), without.perSecond());
      ourErrors += with.errors();
      plainErrors += without.errors();
    }
    return List.of(
        Rows.OPEN_IN_VIEW.of(rates),
        Rows.OPEN_IN_VIEW_ERRORS.ofCounts((double) ourErrors, (double) plainErrors));
  }

  /**
   * Measures a method whose results are vetoed. Each sample uses a new key, so it includes the
   * first callers, which wait because Paddock has not yet seen a veto for that key.
   */
  private ResultLine measureNeverCached(WebShop ours, WebShop plain) throws InterruptedException {
    Pairs rates = new Pairs();
    for (int i = 0; i < scale.samples() * scale.throughputPairs(); i++) {
      int key = i;
      Sample with =
          runTraffic(
              QUOTE_THREADS, sampleMillis, t -> ours.readUncachedQuote(key, scale.loadMillis()));
      Sample without =
          runTraffic(
              QUOTE_THREADS, sampleMillis, t -> plain.readUncachedQuote(key, scale.loadMillis()));
      if (with.errors() + without.errors() > 0) {
        throw new BenchmarkException("a call of a never-cached method failed", null);
      }
      rates.add(with.perSecond(), without.perSecond());
    }
    return Rows.NEVER_CACHED.of(rates);
  }

  private List<ResultLine> measureHungRedis() throws InterruptedException {
    Outage ours = measureOutage(true);
    Outage plain = measureOutage(false);
    Pairs millis = new Pairs();
    millis.add(ours.secondHerdMillis(), plain.secondHerdMillis());
    return List.of(
        Rows.HUNG_REDIS_LOADS.ofCounts(ours.loads(), plain.loads()),
        Rows.HUNG_REDIS_CALL.of(millis));
  }

  private record Outage(int loads, double secondHerdMillis) {}

  /** Freezes Redis, sends one herd that runs into the timeouts, and then times a second herd. */
  private Outage measureOutage(boolean withPaddock) throws InterruptedException {
    try (RedisServerProcess server = RedisServerProcess.start();
        WebShop shop = new WebShop(server.port(), withPaddock, SHORT_TIMEOUT)) {
      shop.readPost(-1, 0);
      server.pause();
      try {
        runHerd(shop, 0);
        long start = System.nanoTime();
        runHerd(shop, OUTAGE_KEYS);
        return new Outage(shop.maxLoadsPerPost(), (System.nanoTime() - start) / 1e6);
      } finally {
        server.resume();
      }
    }
  }

  private void runHerd(WebShop shop, int firstKey) throws InterruptedException {
    WebRequest read = thread -> shop.readPost(firstKey + thread % OUTAGE_KEYS, scale.loadMillis());
    if (runTraffic(OUTAGE_CALLERS, 0, read).errors() > 0) {
      throw new BenchmarkException("a call failed in spite of a lenient error handler", null);
    }
  }

  /** Starts all threads together. Each repeats the request for {@code millis}, at least once. */
  private static Sample runTraffic(int threads, long millis, WebRequest request)
      throws InterruptedException {
    LongAdder served = new LongAdder();
    LongAdder errors = new LongAdder();
    CyclicBarrier start = new CyclicBarrier(threads);
    List<Callable<Long>> callers =
        IntStream.range(0, threads)
            .<Callable<Long>>mapToObj(thread ->
                () -> {
                  start.await();
                  long begin = System.nanoTime();
                  do {
                    try {
                      request.run(thread);
                      served.increment();
                    } catch (RuntimeException e) {
                      errors.increment();
                    }
                  } while (System.nanoTime() - begin < MILLISECONDS.toNanos(millis));
                  return System.nanoTime() - begin;
                })
            .toList();
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      long nanos = 0;
      for (Future<Long> caller :
          pool.invokeAll(callers, Testbed.TIMEOUT.toMillis(), MILLISECONDS)) {
        nanos = Math.max(nanos, caller.get());
      }
      return new Sample(served.sum() * 1e9 / nanos, errors.sum());
    } catch (ExecutionException e) {
      throw new BenchmarkException("a caller failed", e.getCause());
    } finally {
      pool.shutdownNow();
    }
  }
}
