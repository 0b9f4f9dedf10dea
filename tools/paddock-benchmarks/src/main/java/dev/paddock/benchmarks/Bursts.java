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

/** Measures bursts, in which one thread reads many different cached keys asynchronously. */
final class Bursts {
  /** Multiplies {@link Scale#coldKeys} to give the number of reads in a burst. */
  private static final int CALLS_PER_COLD_KEY = 5;

  private Bursts() {}

  static int calls(Scale scale) {
    return CALLS_PER_COLD_KEY * scale.coldKeys();
  }

  static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    int calls = calls(testbed.scale());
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
    return List.of(Rows.burst(testbed.scale()).of(rates), Rows.BURST_LOADS.of(loads));
  }

  private static Reply.BurstResult runInWorker(WorkerProcess worker, Request.Burst request)
      throws InterruptedException {
    worker.send(request);
    return worker.await(Reply.BurstResult.class, Testbed.TIMEOUT);
  }

  /** Makes one burst of reads. This method runs in the worker JVM. */
  static Reply run(AsyncReader reader, Request.Burst request) throws Exception {
    List<String> keys = IntStream.range(0, request.calls()).mapToObj(i -> "burst-" + i).toList();
    byte[] value = Worker.value();
    if (request.storeFirst()) {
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
    return new Reply.BurstResult(System.nanoTime() - start, loads.get());
  }
}
