/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures Paddock's use of heap and Redis memory. */
final class Memory {

  private static final Duration LIMIT = Duration.ofMinutes(15);

  private Memory() {}

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    try (WorkerProcess worker = bench.startWorker()) {
      worker.send(new Order.Rest(scale.restKeys(), scale.flights()));
      Report.Rested rested = worker.await(Report.Rested.class, LIMIT);
      return List.of(
          Rows.heapGrowth(scale).of(rested.growthBytes() / 1024.0),
          Rows.heapPerLoad(scale).of(rested.flightBytes()),
          Rows.HEAP_AFTER_LOADS.of(rested.leftBytes() / 1024.0),
          RedisMemory.measure(scale.countedCalls()));
    }
  }
}
