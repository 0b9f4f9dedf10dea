/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import java.io.IOException;
import java.util.List;

/** Measures the latency and throughput of reading keys that are not cached yet. */
public final class ColdFills {
  private static final int WARM_UP_ROUNDS = 5;

  private static final int THREADS = 64;
  private static final long LOAD_MICROS = 1000;

  private ColdFills() {}

  public static List<ResultLine> latency(Testbed testbed) throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    Pairs beforeWarmUp = new Pairs();
    Pairs steps = new Pairs();
    Pairs ownScripts = new Pairs();
    try (WorkerProcess worker = testbed.startWorker()) {
      int round = 0;
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        double ours =
            fill(worker, Contender.PADDOCK, round++, scale.warmUpCalls(), 1, 0).medianNanos();
        double baseline =
            fill(worker, Contender.THREE_COMMANDS, round++, scale.warmUpCalls(), 1, 0)
                .medianNanos();
        fill(worker, Contender.SCRIPTS_ONLY, round++, scale.warmUpCalls(), 1, 0);
        if (i == 0) {
          beforeWarmUp.add(ours / 1e3, baseline / 1e3);
        }
      }
      for (int i = 0; i < scale.samples() * scale.fillPairs(); i++) {
        double ours =
            fill(worker, Contender.PADDOCK, round++, scale.fillKeys(), 1, 0).medianNanos();
        double baseline =
            fill(worker, Contender.THREE_COMMANDS, round++, scale.fillKeys(), 1, 0).medianNanos();
        double own =
            fill(worker, Contender.SCRIPTS_ONLY, round++, scale.fillKeys(), 1, 0).medianNanos();
        steps.add(ours / 1e3, baseline / 1e3);
        ownScripts.add(ours / 1e3, own / 1e3);
      }
    }
    return List.of(
        Rows.COLD_FILL.of(steps),
        Rows.COLD_FILL_VS_SCRIPTS.of(ownScripts),
        Rows.FIRST_FILLS.of(beforeWarmUp));
  }

  public static List<ResultLine> throughput(Testbed testbed)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    Pairs warmUp = new Pairs();
    Pairs pairs = new Pairs();
    Pairs polling = new Pairs();
    try (WorkerProcess worker = testbed.startWorker()) {
      int round = 0;
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        double ours = fillsPerSecond(worker, Contender.PADDOCK, round++, scale.coldKeys());
        warmUp.add(
            ours, fillsPerSecond(worker, Contender.SINGLE_FLIGHT, round++, scale.coldKeys()));
        fillsPerSecond(worker, Contender.POLLING_LOCK, round++, scale.coldKeys());
      }
      for (int i = 0; i < scale.samples() * scale.throughputPairs(); i++) {
        double ours = fillsPerSecond(worker, Contender.PADDOCK, round++, scale.coldKeys());
        pairs.add(ours, fillsPerSecond(worker, Contender.SINGLE_FLIGHT, round++, scale.coldKeys()));
        polling.add(
            ours, fillsPerSecond(worker, Contender.POLLING_LOCK, round++, scale.coldKeys()));
      }
    }
    return List.of(
        Rows.FILLS.of(pairs),
        Rows.FILLS_VS_POLLING_LOCK.of(polling),
        Rows.FILLS_POLLING_LOCK.of(polling.baselineSamples()),
        Rows.FILLS_WARM_UP.of(warmUp));
  }

  private static double fillsPerSecond(
      WorkerProcess worker, Contender contender, int round, int keys) throws InterruptedException {
    return keys * 1e9 / fill(worker, contender, round, keys, THREADS, LOAD_MICROS).nanos();
  }

  private static Reply.FillTimes fill(
      WorkerProcess worker, Contender contender, int round, int keys, int threads, long loadMicros)
      throws InterruptedException {
    String prefix = "fill-" + worker.pid() + "-" + round + "-";
    worker.send(new Request.Fills(contender, prefix, keys, threads, loadMicros));
    return worker.await(Reply.FillTimes.class, Testbed.TIMEOUT);
  }
}
