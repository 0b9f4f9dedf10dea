/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import java.io.IOException;
import java.util.List;

/** Measures bursts, in which one thread reads many different cached keys asynchronously. */
public final class Bursts {

  private Bursts() {}

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    int calls = testbed.scale().burstCalls();
    int rounds = testbed.scale().hitPairs();
    Pairs rates = new Pairs();
    double[] loads = {0};
    try (WorkerProcess worker = testbed.startWorker()) {
      // The first half of the rounds is an untimed warm-up, but its loader calls are counted.
      for (int i = 0; i < 2 * rounds; i++) {
        Reply.BurstResult ours =
            runInWorker(worker, new Request.Burst(Contender.PADDOCK, calls, i == 0));
        Reply.BurstResult plain =
            runInWorker(worker, new Request.Burst(Contender.PLAIN_GET, calls, i == 0));
        loads[0] += ours.loads();
        if (i >= rounds) {
          rates.add(calls * 1e9 / ours.nanos(), calls * 1e9 / plain.nanos());
        }
      }
    }
    return List.of(Rows.BURST_RATE.of(rates), Rows.BURST_LOADS.of(loads));
  }

  private static Reply.BurstResult runInWorker(WorkerProcess worker, Request.Burst request)
      throws InterruptedException {
    worker.send(request);
    return worker.await(Reply.BurstResult.class, Testbed.TIMEOUT);
  }
}
