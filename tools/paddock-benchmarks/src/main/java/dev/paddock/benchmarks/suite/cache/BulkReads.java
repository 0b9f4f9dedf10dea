/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.PaddockReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Times one {@code getAll} over a slow network, where sequential round trips dominate. */
public final class BulkReads {
  private static final int KEYS = 1000;
  private static final Duration ONE_WAY_DELAY = Duration.ofMillis(100);

  private BulkReads() {}

  public static List<ResultLine> measure(Testbed testbed) {
    int rounds = testbed.scale().throughputPairs();
    try (FaultProxy proxy = FaultProxy.to(testbed.server().port());
        Paddock paddock = PaddockReader.connect(LettuceRedis.connect(proxy.uri()))) {
      Cache<Integer, byte[]> cache =
          paddock
              .<Integer, byte[]>cache("bulk", Codecs.bytes())
              .maxBulkSize(KEYS)
              .maxWait(Duration.ofMinutes(1))
              .build();
      for (int i = 0; i < rounds; i++) {
        readMillis(cache, rounds + i, KEYS);
      }
      proxy.delayUp(ONE_WAY_DELAY);
      proxy.delayDown(ONE_WAY_DELAY);
      double[] cold = new double[rounds];
      double[] warm = new double[rounds];
      for (int i = 0; i < rounds; i++) {
        cold[i] = readMillis(cache, i, KEYS);
        warm[i] = readMillis(cache, i, 0);
      }
      return List.of(Rows.BULK_WARM.of(warm), Rows.BULK_COLD.of(cold));
    }
  }

  private static double readMillis(Cache<Integer, byte[]> cache, int round, int expectedLoads) {
    List<Integer> keys = IntStream.range(round * KEYS, (round + 1) * KEYS).boxed().toList();
    Map<Integer, byte[]> loaded = new HashMap<>();
    long start = System.nanoTime();
    int found =
        cache
            .getAll(
                keys,
                (missing, context) -> {
                  missing.forEach(key -> loaded.put(key, Payload.value()));
                  return loaded;
                })
            .size();
    double millis = (System.nanoTime() - start) / 1e6;
    if (found != KEYS || loaded.size() != expectedLoads) {
      throw new BenchmarkException(
          "getAll returned " + found + " keys and loaded " + loaded.size(), null);
    }
    return millis;
  }
}
