/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.testkit.RedisConsole;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Misses and clears of one Spring application with and without Paddock, through annotations. */
final class SpringMisses {
  private static final int THREADS = 16;
  private static final long LOAD_MICROS = 1000;
  private static final int WARM_ROUNDS = 5;
  private static final long POLL_MILLIS = 5;
  private static final String POPULATE =
      "for i = 1, tonumber(ARGV[1]) do redis.call('SET', ARGV[2] .. i, ARGV[3]) end";

  private interface Sample {
    double take(Way way) throws InterruptedException;
  }

  private final Scale scale;
  private final RedisConsole redis;
  private final WorkerProcess worker;
  private int round;

  private SpringMisses(Bench bench, WorkerProcess worker) {
    this.scale = bench.scale();
    this.redis = bench.server().console();
    this.worker = worker;
  }

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      SpringMisses run = new SpringMisses(bench, worker);
      return List.of(
          Rows.SPRING_MISS.of(run.compare(WARM_ROUNDS, run::misses)),
          Rows.SPRING_ABSENT.of(run.compare(WARM_ROUNDS, run::absences)),
          Rows.springClear(bench.scale()).of(run.compare(1, run::clearMillis)));
    }
  }

  static int clearedKeys(Scale scale) {
    return 20 * scale.stormKeys();
  }

  private Pairs compare(int warmRounds, Sample sample) throws InterruptedException {
    Pairs pairs = new Pairs();
    for (int i = -warmRounds; i < scale.samples() * scale.stormPairs(); i++) {
      double ours = onEmptyServer(sample, Way.ADOPTED);
      double baseline = onEmptyServer(sample, Way.ANNOTATED);
      if (i >= 0) {
        pairs.add(ours, baseline);
      }
    }
    return pairs;
  }

  /** A clear scans all keys, so neither side may find what the other left. */
  private double onEmptyServer(Sample sample, Way way) throws InterruptedException {
    redis.command("FLUSHALL");
    return sample.take(way);
  }

  private double misses(Way way) throws InterruptedException {
    double perSecond = readsPerSecond(coldReads(way));
    awaitKeys(scale.stormKeys());
    return perSecond;
  }

  private double absences(Way way) throws InterruptedException {
    return readsPerSecond(new Order.Absences(coldReads(way)));
  }

  private Order.Fills coldReads(Way way) {
    return new Order.Fills(way, "miss-" + round++ + "-", scale.stormKeys(), THREADS, LOAD_MICROS);
  }

  private double readsPerSecond(Order order) throws InterruptedException {
    worker.send(order);
    return scale.stormKeys() * 1e9 / worker.await(Report.Filled.class, Bench.LIMIT).nanos();
  }

  private double clearMillis(Way way) throws InterruptedException {
    redis.command(
        "EVAL", POPULATE, 0, clearedKeys(scale), AnnotatedReader.KEY_PREFIX, Worker.value());
    worker.send(new Order.Clear(way));
    long nanos = worker.await(Report.Cleared.class, Bench.LIMIT).nanos();
    awaitKeys(0);
    return nanos / 1e6;
  }

  /** Spring writes in the background. That work must be done, and not slow the next sample. */
  private void awaitKeys(long expected) throws InterruptedException {
    long start = System.nanoTime();
    for (Object keys = redis.command("DBSIZE");
        !Long.valueOf(expected).equals(keys);
        keys = redis.command("DBSIZE")) {
      if (System.nanoTime() - start > Bench.LIMIT.toNanos()) {
        throw new BenchmarkException("Redis has " + keys + " keys, expected " + expected, null);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
