/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.util.List;

/** Measures the latency and throughput of reading keys that are not cached yet. */
final class ColdFills {
  private static final int WARM_ROUNDS = 5;

  private static final int STORM_THREADS = 64;
  private static final long STORM_LOAD_MICROS = 1000;

  private ColdFills() {}

  static List<Line> one(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    Pairs young = new Pairs();
    Pairs steps = new Pairs();
    Pairs ownScripts = new Pairs();
    try (WorkerProcess worker = bench.startWorker()) {
      int round = 0;
      for (int i = 0; i < WARM_ROUNDS; i++) {
        double ours = fill(worker, Way.PADDOCK, round++, scale.warmCalls(), 1, 0).medianNanos();
        double bound = fill(worker, Way.STEPS, round++, scale.warmCalls(), 1, 0).medianNanos();
        fill(worker, Way.OWN_SCRIPTS, round++, scale.warmCalls(), 1, 0);
        if (i == 0) {
          young.add(ours / 1e3, bound / 1e3);
        }
      }
      for (int i = 0; i < scale.samples() * scale.fillPairs(); i++) {
        double ours = fill(worker, Way.PADDOCK, round++, scale.fillKeys(), 1, 0).medianNanos();
        double bound = fill(worker, Way.STEPS, round++, scale.fillKeys(), 1, 0).medianNanos();
        double own = fill(worker, Way.OWN_SCRIPTS, round++, scale.fillKeys(), 1, 0).medianNanos();
        steps.add(ours / 1e3, bound / 1e3);
        ownScripts.add(ours / 1e3, own / 1e3);
      }
    }
    return List.of(
        Rows.COLD_FILL.of(steps),
        Rows.COLD_FILL_VS_SCRIPTS.of(ownScripts),
        Rows.firstFills(scale).of(young));
  }

  static List<Line> many(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    Pairs warmUp = new Pairs();
    Pairs pairs = new Pairs();
    Pairs recipe = new Pairs();
    try (WorkerProcess worker = bench.startWorker()) {
      int round = 0;
      for (int i = 0; i < WARM_ROUNDS; i++) {
        double ours = storm(worker, Way.PADDOCK, round++, scale.stormKeys());
        warmUp.add(ours, storm(worker, Way.BARE, round++, scale.stormKeys()));
        storm(worker, Way.RECIPE, round++, scale.stormKeys());
      }
      for (int i = 0; i < scale.samples() * scale.stormPairs(); i++) {
        double ours = storm(worker, Way.PADDOCK, round++, scale.stormKeys());
        pairs.add(ours, storm(worker, Way.BARE, round++, scale.stormKeys()));
        recipe.add(ours, storm(worker, Way.RECIPE, round++, scale.stormKeys()));
      }
    }
    return List.of(
        Rows.FILLS.of(pairs),
        Rows.FILLS_VS_RECIPE.of(recipe),
        Rows.FILLS_RECIPE.of(recipe.baselineSamples()),
        Rows.FILLS_WARM_UP.of(warmUp));
  }

  private static double storm(WorkerProcess worker, Way way, int round, int keys)
      throws InterruptedException {
    return keys * 1e9 / fill(worker, way, round, keys, STORM_THREADS, STORM_LOAD_MICROS).nanos();
  }

  private static Report.Filled fill(
      WorkerProcess worker, Way way, int round, int keys, int threads, long loadMicros)
      throws InterruptedException {
    String prefix = "fill-" + worker.pid() + "-" + round + "-";
    worker.send(new Order.Fills(way, prefix, keys, threads, loadMicros));
    return worker.await(Report.Filled.class, Bench.LIMIT);
  }
}
