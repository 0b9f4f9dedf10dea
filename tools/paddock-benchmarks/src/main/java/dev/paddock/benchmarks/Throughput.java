/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.util.List;

/** Measures cache hits per second. */
final class Throughput {
  private static final int WARM_ROUNDS = 3;
  private static final int WARM_THREADS = 4;
  private static final int HOT_THREADS = 64;

  private Throughput() {}

  static List<Line> hit(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      warm(worker, Way.PADDOCK, Way.PLAIN, bench.scale().warmMillis());
      return List.of(
          Rows.HIT_1.of(compare(bench, worker, Way.PADDOCK, Way.PLAIN, 1, false)),
          Rows.HIT_16.of(compare(bench, worker, Way.PADDOCK, Way.PLAIN, 16, false)),
          Rows.HIT_64.of(compare(bench, worker, Way.PADDOCK, Way.PLAIN, 64, false)));
    }
  }

  static List<Line> hotKey(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      return List.of(
          Rows.HOT_KEY.of(compare(bench, worker, Way.PADDOCK, Way.PLAIN, HOT_THREADS, true)));
    }
  }

  /** Measures Jedis. One thread cannot amortize Paddock's overhead, so its target is lower. */
  static List<Line> jedis(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      return List.of(
          Rows.JEDIS_1.of(compare(bench, worker, Way.JEDIS, Way.SOCKET, 1, false)),
          Rows.JEDIS_16.of(compare(bench, worker, Way.JEDIS, Way.SOCKET, 16, false)),
          Rows.JEDIS_VS_LETTUCE.of(compare(bench, worker, Way.JEDIS, Way.PLAIN, 1, false)));
    }
  }

  /** Warms up with several threads, because one makes too few calls for the JIT to finish. */
  static void warm(WorkerProcess worker, Way way, Way baseline, long millis)
      throws InterruptedException {
    for (int i = 0; i < WARM_ROUNDS; i++) {
      slice(worker, way, WARM_THREADS, false, millis);
      slice(worker, baseline, WARM_THREADS, false, millis);
    }
  }

  static Pairs compare(
      Bench bench, WorkerProcess worker, Way way, Way bound, int threads, boolean oneKey)
      throws InterruptedException {
    Scale scale = bench.scale();
    slice(worker, way, threads, oneKey, scale.warmMillis());
    slice(worker, bound, threads, oneKey, scale.warmMillis());
    Pairs pairs = new Pairs();
    for (int i = 0; i < scale.samples() * scale.hitPairs(); i++) {
      double ours = slice(worker, way, threads, oneKey, scale.sliceMillis());
      pairs.add(ours, slice(worker, bound, threads, oneKey, scale.sliceMillis()));
    }
    return pairs;
  }

  static double slice(WorkerProcess worker, Way way, int threads, boolean oneKey, long millis)
      throws InterruptedException {
    worker.send(new Order.Slice(way, threads, oneKey, millis));
    Report.Sliced slice = worker.await(Report.Sliced.class, Bench.LIMIT);
    return slice.reads() * 1e9 / slice.nanos();
  }
}
