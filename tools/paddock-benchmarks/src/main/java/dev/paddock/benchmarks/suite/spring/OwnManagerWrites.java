/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.OrderWriter;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.worker.ThreadUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Measures what all Java threads allocate to store a large value. */
public final class OwnManagerWrites {
  private static final int ITEMS_PER_SAMPLE = 50_000;

  private OwnManagerWrites() {}

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    List<ResultLine> lines = new ArrayList<>();
    String uri = testbed.server().uri();
    int count = testbed.scale().fillPairs();
    for (int items : Rows.ORDER_SIZES) {
      try (OrderWriter own = new OrderWriter(uri, true, items);
          OrderWriter plain = new OrderWriter(uri, false, items)) {
        for (boolean put : List.of(false, true)) {
          Pairs pairs = new Pairs();
          // The first half of the samples is the warm-up.
          for (int i = -count; i < count; i++) {
            double ownKib = kibPerCall(testbed, own, put, ITEMS_PER_SAMPLE / items);
            double plainKib = kibPerCall(testbed, plain, put, ITEMS_PER_SAMPLE / items);
            if (i >= 0) {
              pairs.add(ownKib, plainKib);
            }
          }
          lines.add(Rows.ownManagerAllocation(put, items).of(pairs));
        }
      }
    }
    return lines;
  }

  private static double kibPerCall(Testbed testbed, OrderWriter writer, boolean put, int calls)
      throws InterruptedException {
    testbed.server().console().command("FLUSHALL");
    ThreadUsage usage = new ThreadUsage();
    long before = usage.total().allocatedBytes();
    for (int i = 0; i < calls; i++) {
      writer.write(put);
    }
    // RedisCacheManager writes in the background.
    long deadline = System.nanoTime() + Testbed.TIMEOUT.toNanos();
    while ((Long) Objects.requireNonNull(testbed.server().console().command("DBSIZE")) < calls) {
      if (System.nanoTime() - deadline > 0) {
        throw new BenchmarkException("the orders were not stored", null);
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
    return (usage.total().allocatedBytes() - before) / 1024.0 / calls;
  }
}
