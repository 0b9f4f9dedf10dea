/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

public final class Memory {

  private static final Duration TIMEOUT = Duration.ofMinutes(15);

  private Memory() {}

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    try (WorkerProcess worker = testbed.startWorker()) {
      worker.send(new Request.MeasureHeap(scale.heapTestKeys(), scale.inFlightLoads()));
      Reply.HeapUsage heap = worker.await(Reply.HeapUsage.class, TIMEOUT);
      return List.of(
          Rows.heapGrowth(scale).of(heap.growthBytes() / 1024.0),
          Rows.HEAP_PER_LOAD.of(heap.bytesPerLoad()),
          Rows.HEAP_AFTER_LOADS.of(heap.retainedBytes() / 1024.0),
          RedisMemory.measure(scale.countedCalls()));
    }
  }
}
