/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.suite.cache.Throughput;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.benchmarks.workload.Mix;
import dev.paddock.testkit.RedisConsole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Runs each {@link Mix} on one Spring application, with and without Paddock. */
public final class SpringMix {
  private static final int KEYS_PER_COMMAND = 500;

  private final Testbed testbed;
  private final WorkerProcess worker;
  private final int calls;
  private long seed;

  private SpringMix(Testbed testbed, WorkerProcess worker) {
    this.testbed = testbed;
    this.worker = worker;
    this.calls = testbed.scale().coldKeys();
  }

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    try (WorkerProcess worker = testbed.startWorker()) {
      SpringMix run = new SpringMix(testbed, worker);
      // The warm-up is long because only one call in twenty exercises the code for a miss.
      run.compare(Mix.CPU_BOUND, 3 * testbed.scale().fillPairs());
      List<ResultLine> lines = new ArrayList<>();
      for (Mix mix : Mix.values()) {
        lines.addAll(run.compare(mix, testbed.scale().samples() * testbed.scale().fillPairs()));
      }
      return lines;
    } finally {
      testbed.server().console().command("FLUSHALL");
    }
  }

  public static List<ResultLine> measureWithNearCache(Testbed testbed)
      throws IOException, InterruptedException {
    try (WorkerProcess worker = testbed.startWorker()) {
      SpringMix run = new SpringMix(testbed, worker);
      Pairs hits = run.compareHits(Contender.ADOPTED_NEAR, Contender.PLAIN_SPRING);
      run.resetCache();
      run.compareKeptWarm(3 * testbed.scale().fillPairs());
      Pairs mix = run.compareKeptWarm(testbed.scale().samples() * testbed.scale().fillPairs());
      Pairs untrackedHits =
          run.compareHits(Contender.ADOPTED_NEAR_UNTRACKED, Contender.PLAIN_SPRING);
      Pairs jsonHits = run.compareHits(Contender.ADOPTED_NEAR_JSON, Contender.PLAIN_SPRING_JSON);
      return List.of(
          Rows.NEAR_HIT.of(hits),
          Rows.UNTRACKED_NEAR_HIT.of(untrackedHits),
          Rows.NEAR_JSON_HIT.of(jsonHits),
          Rows.NEAR_MIX.of(mix));
    } finally {
      testbed.server().console().command("FLUSHALL");
    }
  }

  private Pairs compareHits(Contender contender, Contender baseline) throws InterruptedException {
    Throughput.warmUp(worker, contender, baseline, 2 * testbed.scale().warmUpMillis());
    return Throughput.compare(testbed, worker, contender, baseline, 16, false);
  }

  /**
   * Leaves the cache as it is between samples, because a reset would drop the near cache's copies.
   * Each sample has its own seed, so that it does not find the other side's new keys cached.
   */
  private Pairs compareKeptWarm(int pairs) throws InterruptedException {
    Pairs rates = new Pairs();
    for (int i = 0; i < pairs; i++) {
      double ours = rateWithNewSeed(Contender.ADOPTED_NEAR);
      rates.add(ours, rateWithNewSeed(Contender.PLAIN_SPRING));
    }
    return rates;
  }

  private double rateWithNewSeed(Contender contender) throws InterruptedException {
    seed++;
    return calls * 1e9 / runCalls(Mix.CPU_BOUND, contender).nanos();
  }

  private List<ResultLine> compare(Mix mix, int pairs) throws InterruptedException {
    testbed.log("  " + mix.label());
    Pairs rates = new Pairs();
    Pairs loads = new Pairs();
    Pairs cpuMicros = new Pairs();
    for (int i = 0; i < pairs; i++) {
      seed++;
      Reply.MixResult ours = sample(mix, Contender.ADOPTED);
      Reply.MixResult plain = sample(mix, Contender.PLAIN_SPRING);
      rates.add(calls * 1e9 / ours.nanos(), calls * 1e9 / plain.nanos());
      loads.add(100.0 * ours.loads() / calls, 100.0 * plain.loads() / calls);
      cpuMicros.add(ours.cpuNanos() / 1e3 / calls, plain.cpuNanos() / 1e3 / calls);
    }
    Rows.Traffic rows = Rows.traffic(mix);
    List<ResultLine> lines =
        new ArrayList<>(List.of(rows.rate().of(rates), rows.loads().of(loads)));
    if (mix == Mix.CPU_BOUND) {
      lines.add(Rows.MIX_CPU.of(cpuMicros));
      lines.add(Rows.MIX_ADDED_CPU.of(cpuMicros.differences()));
    }
    return lines;
  }

  private Reply.MixResult sample(Mix mix, Contender contender) throws InterruptedException {
    resetCache();
    return runCalls(mix, contender);
  }

  private Reply.MixResult runCalls(Mix mix, Contender contender) throws InterruptedException {
    worker.send(new Request.MixedCalls(contender, mix, calls, seed));
    return worker.await(Reply.MixResult.class, Testbed.TIMEOUT);
  }

  private void resetCache() {
    RedisConsole redis = testbed.server().console();
    redis.command("FLUSHALL");
    for (int first = 0; first < Mix.KEYS; first += KEYS_PER_COMMAND) {
      List<Object> command = new ArrayList<>(List.of("MSET"));
      IntStream.range(first, first + KEYS_PER_COMMAND)
          .forEach(key -> {
            command.add(AnnotatedReader.KEY_PREFIX + Mix.PREFIX + key);
            command.add(RedisSerializer.java().serialize(Mix.value(key)));
          });
      redis.command(command.toArray());
    }
  }
}
