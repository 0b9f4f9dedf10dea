/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.locks;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.AnnotatedMultiLocker;
import dev.paddock.benchmarks.contenders.MultiLocker;
import dev.paddock.benchmarks.contenders.RedissonMultiLocker;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.testkit.RedisConsole;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Times one thread that takes and releases the free locks of several keys. */
public final class MultiLocks {
  private static final int WARM_UP_ROUNDS = 15;

  private MultiLocks() {}

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    Scale scale = testbed.scale();
    List<ResultLine> lines = new ArrayList<>();
    try (MultiLocker ours = new AnnotatedMultiLocker(testbed.server().uri());
        MultiLocker redisson = new RedissonMultiLocker(testbed.server().uri())) {
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        medianMicros(ours, keys(2), scale.warmUpCalls());
        medianMicros(redisson, keys(2), scale.warmUpCalls());
      }
      for (int count : Rows.MULTI_LOCK_SIZES) {
        List<Integer> keys = keys(count);
        requireALockForEachKey(testbed.server().console(), ours, keys);
        requireALockForEachKey(testbed.server().console(), redisson, keys);
        int calls = Math.max(1, scale.fillKeys() / count);
        Pairs micros = new Pairs();
        for (int i = 0; i < scale.samples() * scale.hitPairs(); i++) {
          micros.add(medianMicros(ours, keys, calls), medianMicros(redisson, keys, calls));
        }
        lines.add(Rows.multiLock(count).of(micros));
      }
    }
    return lines;
  }

  private static List<Integer> keys(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  /** Guards against timing a method that is not intercepted, or one lock for the whole list. */
  private static void requireALockForEachKey(
      RedisConsole redis, MultiLocker locker, List<Integer> keys) throws InterruptedException {
    String pattern = locker.lockPattern();
    locker.runLocked(
        keys,
        () -> {
          if (!(redis.command("KEYS", pattern) instanceof List<?> held
              && held.size() == keys.size())) {
            throw new BenchmarkException("expected " + keys.size() + " locks " + pattern, null);
          }
        });
  }

  private static double medianMicros(MultiLocker locker, List<Integer> keys, int calls)
      throws InterruptedException {
    double[] micros = new double[calls];
    for (int i = 0; i < calls; i++) {
      long start = System.nanoTime();
      locker.runLocked(keys, () -> {});
      micros[i] = (System.nanoTime() - start) / 1e3;
    }
    return Pairs.median(micros);
  }
}
