/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.internal.CommandCounter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Counts the Redis commands of an uncontended hit, cold fill and refresh. */
public final class CommandCounts {
  private static final long REFRESH_SECONDS_MAX = 30;

  private CommandCounts() {}

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    int calls = testbed.scale().countedCalls();
    byte[] value = Payload.value();
    Semaphore fills = new Semaphore(0);
    try (Paddock paddock =
            Paddock.newBuilder()
                .store(LettuceRedis.connect(testbed.server().uri()))
                .connectTimeout(Duration.ofMinutes(1))
                .listener(event -> {
                  if (event instanceof CacheEvent.FillEnded) {
                    fills.release();
                  }
                })
                .build();
        CommandCounter counter = CommandCounter.on(testbed.server())) {
      Cache<Integer, byte[]> cache =
          paddock
              .<Integer, byte[]>cache("counted", Codecs.bytes())
              .serveStaleFor(Duration.ofMinutes(5))
              .build();
      // Load the scripts into Redis before counting.
      cache.get(-1, key -> value);
      cache.expire(-1);

      counter.reset();
      for (int i = 0; i < calls; i++) {
        cache.get(i, key -> value);
      }
      double coldFill = Testbed.commands(counter) / (double) calls;

      counter.reset();
      for (int i = 0; i < calls; i++) {
        cache.get(i, key -> value);
      }
      double hit = Testbed.commands(counter) / (double) calls;

      for (int i = 0; i < calls; i++) {
        cache.expire(i);
      }
      fills.drainPermits();
      counter.reset();
      for (int i = 0; i < calls; i++) {
        cache.get(i, key -> value);
        if (!fills.tryAcquire(REFRESH_SECONDS_MAX, TimeUnit.SECONDS)) {
          throw new BenchmarkException("a stale value was not refreshed", null);
        }
      }
      double refresh = Testbed.commands(counter) / (double) calls;
      return List.of(
          Rows.HIT_COMMANDS.of(hit),
          Rows.FILL_COMMANDS.of(coldFill),
          Rows.REFRESH_COMMANDS.of(refresh));
    }
  }
}
