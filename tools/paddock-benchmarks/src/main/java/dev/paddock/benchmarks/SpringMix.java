/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.testkit.RedisConsole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Runs each {@link Mix} on one Spring application, with and without Paddock. */
final class SpringMix {
  private static final int KEYS_PER_COMMAND = 500;

  private final Bench bench;
  private final WorkerProcess worker;
  private final int calls;
  private long seed;

  private SpringMix(Bench bench, WorkerProcess worker) {
    this.bench = bench;
    this.worker = worker;
    this.calls = bench.scale().stormKeys();
  }

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      SpringMix run = new SpringMix(bench, worker);
      // The warm-up is long because only one call in twenty exercises the code for a miss.
      run.compare(Mix.CPU_BOUND, 3 * bench.scale().fillPairs());
      List<Line> lines = new ArrayList<>();
      for (Mix mix : Mix.values()) {
        lines.addAll(run.compare(mix, bench.scale().samples() * bench.scale().fillPairs()));
      }
      return lines;
    } finally {
      bench.server().console().command("FLUSHALL");
    }
  }

  private List<Line> compare(Mix mix, int pairs) throws InterruptedException {
    bench.say("  " + mix.label());
    Pairs rates = new Pairs();
    Pairs loads = new Pairs();
    Pairs cpuMicros = new Pairs();
    for (int i = 0; i < pairs; i++) {
      seed++;
      Report.Mixed ours = sample(mix, Way.ADOPTED);
      Report.Mixed plain = sample(mix, Way.ANNOTATED);
      rates.add(calls * 1e9 / ours.nanos(), calls * 1e9 / plain.nanos());
      loads.add(100.0 * ours.loads() / calls, 100.0 * plain.loads() / calls);
      cpuMicros.add(ours.cpuNanos() / 1e3 / calls, plain.cpuNanos() / 1e3 / calls);
    }
    Rows.Traffic rows = Rows.traffic(mix);
    List<Line> lines = new ArrayList<>(List.of(rows.rate().of(rates), rows.loads().of(loads)));
    if (mix == Mix.CPU_BOUND) {
      lines.add(Rows.MIX_CPU.of(cpuMicros));
      lines.add(Rows.MIX_ADDED_CPU.of(cpuMicros.differences()));
    }
    return lines;
  }

  private Report.Mixed sample(Mix mix, Way way) throws InterruptedException {
    resetCache();
    worker.send(new Order.MixedCalls(way, mix, calls, seed));
    return worker.await(Report.Mixed.class, Bench.LIMIT);
  }

  private void resetCache() {
    RedisConsole redis = bench.server().console();
    redis.command("FLUSHALL");
    for (int first = 0; first < Mix.KEYS; first += KEYS_PER_COMMAND) {
      List<Object> command = new ArrayList<>(List.of("MSET"));
      IntStream.range(first, first + KEYS_PER_COMMAND)
          .forEach(
              key -> {
                command.add(AnnotatedReader.KEY_PREFIX + Mix.PREFIX + key);
                command.add(RedisSerializer.java().serialize(Mix.value(key)));
              });
      redis.command(command.toArray());
    }
  }
}
