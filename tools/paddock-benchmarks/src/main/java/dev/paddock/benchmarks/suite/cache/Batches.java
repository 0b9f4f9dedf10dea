/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.BatchClient;
import dev.paddock.benchmarks.contenders.PaddockBatchClient;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.contenders.PlainBatchClient;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.workload.BatchCall;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Times single calls on many keys. Each call gets keys that no earlier call has used. */
public final class Batches {
  private final Testbed testbed;
  private int calls;

  private Batches(Testbed testbed) {
    this.testbed = testbed;
  }

  public static List<ResultLine> measure(Testbed testbed) {
    Batches batches = new Batches(testbed);
    List<ResultLine> lines = new ArrayList<>();
    try (FaultProxy proxy = FaultProxy.to(testbed.server().port())) {
      proxy.delayUp(Duration.ofMillis(1));
      for (BatchCall.Setting setting : BatchCall.SETTINGS) {
        String uri = setting.delayed() ? proxy.uri() : testbed.server().uri();
        try (BatchClient paddock = new PaddockBatchClient(uri);
            BatchClient plain = new PlainBatchClient(uri)) {
          for (BatchCall call : BatchCall.values()) {
            lines.add(
                Rows.batch(call, setting).of(batches.sample(call, setting.keys(), paddock, plain)));
          }
        }
      }
    }
    return lines;
  }

  /** Takes two sets of samples, of which the first is the warm-up. */
  private Pairs sample(BatchCall call, int keys, BatchClient paddock, BatchClient plain) {
    int count = testbed.scale().fillPairs() * Math.max(1, testbed.scale().fillKeys() / keys);
    Pairs pairs = new Pairs();
    for (int i = -count; i < count; i++) {
      double paddockMicros = micros(call, keys, paddock);
      double plainMicros = micros(call, keys, plain);
      if (i >= 0) {
        pairs.add(paddockMicros, plainMicros);
      }
    }
    return pairs;
  }

  private double micros(BatchCall call, int size, BatchClient client) {
    String prefix = "call" + calls++ + ":";
    List<String> keys = IntStream.range(0, size).mapToObj(i -> prefix + i).toList();
    testbed.server().console().command("FLUSHALL");
    if (call == BatchCall.DELETE_ALL) {
      Stream<Object> entries = keys.stream().flatMap(key -> Stream.of(key, Payload.value()));
      testbed.server().console().command(Stream.concat(Stream.of("MSET"), entries).toArray());
    } else if (call != BatchCall.COLD_GET_ALL) {
      expectLoads(size, client.getAll(keys));
    }
    long start = System.nanoTime();
    switch (call) {
      case WARM_GET_ALL -> expectLoads(0, client.getAll(keys));
      case COLD_GET_ALL -> expectLoads(size, client.getAll(keys));
      case INVALIDATE_ALL -> client.invalidateAll(keys);
      case DELETE_ALL -> client.deleteAll(keys);
    }
    return (System.nanoTime() - start) / 1e3;
  }

  private static void expectLoads(int expected, int loaded) {
    if (loaded != expected) {
      throw new BenchmarkException("getAll loaded " + loaded + " keys, not " + expected, null);
    }
  }
}
