/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.util.List;

/** A contended lock with an empty critical section and a 1 ms pause between holds. */
final class Contention {
  private static final LockSample.Workload WORK = new LockSample.Workload(0, 0, 1000);

  private Contention() {}

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    List<WorkerProcess> fleet = bench.freshFleet(scale.processes());
    for (Way way : List.of(Way.PADDOCK, Way.RECIPE)) {
      for (WorkerProcess worker : fleet) {
        worker.send(new Order.Alone(way, "connect", 1));
        worker.await(Report.Taken.class, Bench.LIMIT);
      }
      LockSample.take(fleet, way, WORK, 8 * scale.leaseMillis());
    }
    Pairs rate = new Pairs();
    Pairs wait = new Pairs();
    Pairs cpu = new Pairs();
    for (int i = 0; i < scale.leasePairs(); i++) {
      LockSample ours = LockSample.take(fleet, Way.PADDOCK, WORK, 2 * scale.leaseMillis());
      LockSample loop = LockSample.take(fleet, Way.RECIPE, WORK, 2 * scale.leaseMillis());
      rate.add(ours.perSecond(), loop.perSecond());
      wait.add(ours.longestWaitMillis(), loop.longestWaitMillis());
      cpu.add(ours.cpuMicrosPerHold(), loop.cpuMicrosPerHold());
    }
    return List.of(
        Rows.CONTENTION_RATE.of(rate), Rows.CONTENTION_WAIT.of(wait), Rows.CONTENTION_CPU.of(cpu));
  }
}
