/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One thread reads many different cached keys without waiting for any reply. */
final class Bursts {
  /** Multiplies the number of cold keys, for 50,000 calls in both quick and full runs. */
  private static final int CALLS_PER_STORM_KEY = 5;

  private Bursts() {}

  static int calls(Scale scale) {
    return CALLS_PER_STORM_KEY * scale.stormKeys();
  }

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    int calls = calls(bench.scale());
    int rounds = bench.scale().hitPairs();
    Pairs rates = new Pairs();
    double[] loads = {0};
    try (WorkerProcess worker = bench.startWorker()) {
      // The first half warms up the JVM. Its loads still count.
      for (int i = 0; i < 2 * rounds; i++) {
        Report.BurstRead ours = order(worker, new Order.Burst(Way.PADDOCK, calls, i == 0));
        Report.BurstRead plain = order(worker, new Order.Burst(Way.PLAIN, calls, i == 0));
        loads[0] += ours.loads();
        if (i >= rounds) {
          rates.add(calls * 1e9 / ours.nanos(), calls * 1e9 / plain.nanos());
        }
      }
    }
    return List.of(Rows.burst(bench.scale()).of(rates), Rows.BURST_LOADS.of(loads));
  }

  private static Report.BurstRead order(WorkerProcess worker, Order.Burst order)
      throws InterruptedException {
    worker.send(order);
    return worker.await(Report.BurstRead.class, Bench.LIMIT);
  }

  /** Makes one burst of reads. This method runs in the worker JVM. */
  static Report run(AsyncReader reader, Order.Burst order) throws Exception {
    List<String> keys = IntStream.range(0, order.calls()).mapToObj(i -> "burst-" + i).toList();
    byte[] value = Worker.value();
    if (order.storeFirst()) {
      for (String key : keys) {
        reader.store(key, value);
      }
    }
    AtomicInteger loads = new AtomicInteger();
    Reader.Source source =
        () -> {
          loads.incrementAndGet();
          return value;
        };
    List<CompletableFuture<byte @Nullable []>> reads = new ArrayList<>(keys.size());
    long start = System.nanoTime();
    for (String key : keys) {
      reads.add(reader.readAsync(key, source));
    }
    for (CompletableFuture<byte @Nullable []> read : reads) {
      if (!Arrays.equals(read.join(), value)) {
        throw new IllegalStateException("a read did not return the stored value");
      }
    }
    return new Report.BurstRead(System.nanoTime() - start, loads.get());
  }
}
