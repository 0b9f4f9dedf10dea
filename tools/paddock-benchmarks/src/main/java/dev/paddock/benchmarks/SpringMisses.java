/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static java.util.Objects.requireNonNull;

import dev.paddock.testkit.RedisConsole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Measures the cost of Spring's cache operations with and without Paddock. The benchmarks {@code
 * spring-miss} and {@code spring-cost} share these samples.
 */
final class SpringMisses {
  private static final int THREADS = 16;
  private static final long LOAD_MICROS = 1000;
  private static final long SLOW_LOAD_MICROS = 10_000;
  private static final int WARM_ROUNDS = 5;
  private static final long POLL_MILLIS = 1;
  private static final List<Way> TWO_SIDES = List.of(Way.ADOPTED, Way.ANNOTATED);
  private static final List<Way> THREE_SIDES =
      List.of(Way.MINIMAL_WRITER, Way.ADOPTED, Way.ANNOTATED);
  private static final String COUNT_VALUES =
      "return redis.call('DBSIZE') - #redis.call('KEYS', 'pdk:adopted:*')";
  private static final String POPULATE =
      "for i = 0, ARGV[1] - 1 do redis.call('SET', ARGV[2] .. i, ARGV[3]) end";

  private record Calls(long count, long nanos) {}

  private interface Workload {
    Calls run(Way way) throws InterruptedException;
  }

  private record Sample(Calls calls, long cpuNanos, long allocatedBytes) {
    double perSecond() {
      return calls.count * 1e9 / calls.nanos;
    }

    double millis() {
      return calls.nanos / 1e6;
    }

    double cpuMicrosPerCall() {
      return cpuNanos / 1e3 / calls.count;
    }

    double bytesPerCall() {
      return allocatedBytes / (double) calls.count;
    }
  }

  /** The samples of all rounds. Each round has one sample per contender. */
  private record Rounds(List<Map<Way, Sample>> all) {
    Pairs against(Way baseline, ToDoubleFunction<Sample> value) {
      return of(Way.ADOPTED, baseline, value);
    }

    Pairs of(Way way, Way baseline, ToDoubleFunction<Sample> value) {
      Pairs pairs = new Pairs();
      for (Map<Way, Sample> round : all) {
        pairs.add(
            value.applyAsDouble(requireNonNull(round.get(way))),
            value.applyAsDouble(requireNonNull(round.get(baseline))));
      }
      return pairs;
    }

    List<Line> cost(Rows.Cost rows, Way baseline) {
      return List.of(
          rows.cpu().of(against(baseline, Sample::cpuMicrosPerCall)),
          rows.allocation().of(against(baseline, Sample::bytesPerCall)));
    }
  }

  private final Bench bench;
  private final Scale scale;
  private final RedisConsole redis;
  private final WorkerProcess worker;
  private int round;

  private SpringMisses(Bench bench, WorkerProcess worker) {
    this.bench = bench;
    this.scale = bench.scale();
    this.redis = bench.server().console();
    this.worker = worker;
  }

  /** Returns the results of {@code spring-miss} and {@code spring-cost}. */
  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      return new SpringMisses(bench, worker).lines();
    }
  }

  /** Returns the results of {@code spring-observe}. */
  static List<Line> measureUnprotected(Bench bench) throws IOException, InterruptedException {
    try (WorkerProcess worker = bench.startWorker()) {
      return new SpringMisses(bench, worker).unprotectedLines();
    }
  }

  private List<Line> unprotectedLines() throws InterruptedException {
    List<Way> sides = List.of(Way.OBSERVED, Way.SWITCHED_OFF, Way.ANNOTATED);
    Rounds misses =
        compare(
            "misses",
            sides,
            WARM_ROUNDS,
            scale.stormPairs(),
            way -> misses(way, scale.stormKeys(), LOAD_MICROS));
    Rounds hits = compare("hits", sides, WARM_ROUNDS, scale.fillPairs(), this::hits);
    return List.of(
        Rows.OBSERVED_HIT.of(hits.of(Way.OBSERVED, Way.ANNOTATED, Sample::perSecond)),
        Rows.UNPROTECTED_HIT.of(hits.of(Way.SWITCHED_OFF, Way.ANNOTATED, Sample::perSecond)),
        Rows.OBSERVED_MISS.of(misses.of(Way.OBSERVED, Way.ANNOTATED, Sample::perSecond)),
        Rows.UNPROTECTED_MISS.of(misses.of(Way.SWITCHED_OFF, Way.ANNOTATED, Sample::perSecond)));
  }

  private List<Line> lines() throws InterruptedException {
    int few = scale.stormPairs();
    int many = scale.fillPairs();
    Rounds misses =
        compare(
            "misses",
            THREE_SIDES,
            WARM_ROUNDS,
            few,
            way -> misses(way, scale.stormKeys(), LOAD_MICROS));
    Rounds absences = compare("absent rows", THREE_SIDES, WARM_ROUNDS, few, this::absences);
    Rounds slow =
        compare(
            "slow misses",
            TWO_SIDES,
            0,
            few,
            way -> misses(way, scale.stormKeys() / 4, SLOW_LOAD_MICROS));
    Rounds hits = compare("hits", TWO_SIDES, WARM_ROUNDS, many, this::hits);
    Rounds evictions = compare("evictions", TWO_SIDES, WARM_ROUNDS, many, this::evictions);
    Rounds puts = compare("puts", TWO_SIDES, WARM_ROUNDS, many, this::puts);
    Rounds clears = compare("clears", TWO_SIDES, 1, few, this::clear);

    List<Line> lines = new ArrayList<>();
    lines.add(Rows.SPRING_MISS.of(misses.against(Way.ANNOTATED, Sample::perSecond)));
    lines.add(Rows.SPRING_ABSENT.of(absences.against(Way.ANNOTATED, Sample::perSecond)));
    lines.add(Rows.springClear(scale).of(clears.against(Way.ANNOTATED, Sample::millis)));
    lines.add(Rows.MISS_VS_MINIMAL.of(misses.against(Way.MINIMAL_WRITER, Sample::perSecond)));
    lines.add(Rows.ABSENT_VS_MINIMAL.of(absences.against(Way.MINIMAL_WRITER, Sample::perSecond)));
    lines.add(Rows.SLOW_MISS.of(slow.against(Way.ANNOTATED, Sample::perSecond)));
    lines.add(Rows.EVICTION.of(evictions.against(Way.ANNOTATED, Sample::perSecond)));
    lines.add(Rows.PUT.of(puts.against(Way.ANNOTATED, Sample::perSecond)));
    lines.addAll(hits.cost(Rows.HIT_COST, Way.ANNOTATED));
    lines.addAll(misses.cost(Rows.MISS_COST, Way.ANNOTATED));
    lines.addAll(misses.cost(Rows.MISS_COST_VS_MINIMAL, Way.MINIMAL_WRITER));
    lines.addAll(absences.cost(Rows.ABSENT_COST, Way.ANNOTATED));
    lines.addAll(evictions.cost(Rows.EVICTION_COST, Way.ANNOTATED));
    lines.addAll(puts.cost(Rows.PUT_COST, Way.ANNOTATED));
    return lines;
  }

  static int clearedKeys(Scale scale) {
    return 20 * scale.stormKeys();
  }

  private Rounds compare(
      String name, List<Way> sides, int warmRounds, int rounds, Workload workload)
      throws InterruptedException {
    bench.say("  " + name);
    List<Map<Way, Sample>> all = new ArrayList<>();
    for (int i = -warmRounds; i < scale.samples() * rounds; i++) {
      Map<Way, Sample> samples = new EnumMap<>(Way.class);
      for (Way way : sides) {
        samples.put(way, sample(workload, way));
      }
      if (i >= 0) {
        all.add(samples);
      }
    }
    return new Rounds(all);
  }

  private Sample sample(Workload workload, Way way) throws InterruptedException {
    // A clear scans all keys, so keys left by an earlier sample would slow it down.
    redis.command("FLUSHALL");
    Report.Used before = ask(new Order.Usage(), Report.Used.class);
    Calls calls = workload.run(way);
    Report.Used after = ask(new Order.Usage(), Report.Used.class);
    return new Sample(
        calls,
        after.cpuNanos() - before.cpuNanos(),
        after.allocatedBytes() - before.allocatedBytes());
  }

  private Calls misses(Way way, int keys, long loadMicros) throws InterruptedException {
    long nanos = ask(coldReads(way, keys, loadMicros), Report.Filled.class).nanos();
    awaitFills(keys);
    return new Calls(keys, nanos);
  }

  private Calls absences(Way way) throws InterruptedException {
    Order reads = new Order.Absences(coldReads(way, scale.stormKeys(), LOAD_MICROS));
    long nanos = ask(reads, Report.Filled.class).nanos();
    awaitKeys(0);
    return new Calls(scale.stormKeys(), nanos);
  }

  private Order.Fills coldReads(Way way, int keys, long loadMicros) {
    return new Order.Fills(way, "miss-" + round++ + "-", keys, THREADS, loadMicros);
  }

  private Calls hits(Way way) throws InterruptedException {
    Report.Sliced slice =
        ask(new Order.Slice(way, THREADS, false, scale.sliceMillis()), Report.Sliced.class);
    return new Calls(slice.reads(), slice.nanos());
  }

  /** Times evictions until the keys are gone, because Spring evicts in the background. */
  private Calls evictions(Way way) throws InterruptedException {
    String prefix = "evicted-" + round++ + "-";
    int keys = scale.stormKeys();
    redis.command("EVAL", POPULATE, 0, keys, AnnotatedReader.KEY_PREFIX + prefix, Worker.value());
    Order writes = new Order.Writes(way, false, prefix, keys, THREADS);
    long nanos = ask(writes, Report.Cleared.class).nanos();
    long returned = System.nanoTime();
    awaitKeys(0);
    return new Calls(keys, nanos + System.nanoTime() - returned);
  }

  /** Times puts until Redis has all the values. */
  private Calls puts(Way way) throws InterruptedException {
    int keys = scale.stormKeys();
    Order writes = new Order.Writes(way, true, "put-" + round++ + "-", keys, THREADS);
    long nanos = ask(writes, Report.Cleared.class).nanos();
    long returned = System.nanoTime();
    awaitFills(keys);
    return new Calls(keys, nanos + System.nanoTime() - returned);
  }

  private Calls clear(Way way) throws InterruptedException {
    redis.command(
        "EVAL", POPULATE, 0, clearedKeys(scale), AnnotatedReader.KEY_PREFIX, Worker.value());
    long nanos = ask(new Order.Clear(way), Report.Cleared.class).nanos();
    awaitKeys(0);
    return new Calls(1, nanos);
  }

  private <R extends Report> R ask(Order order, Class<R> report) throws InterruptedException {
    worker.send(order);
    return worker.await(report, Bench.LIMIT);
  }

  /** Waits for Spring's background writes, so that they do not slow the next sample. */
  private void awaitKeys(long expected) throws InterruptedException {
    await(expected + " keys", () -> Long.valueOf(expected).equals(redis.command("DBSIZE")));
  }

  /** Waits for all values. Polls the cheap DBSIZE first, which also counts leases and receipts. */
  private void awaitFills(long expected) throws InterruptedException {
    await(
        expected + " keys", () -> redis.command("DBSIZE") instanceof Long keys && keys >= expected);
    await(
        expected + " values",
        () -> Long.valueOf(expected).equals(redis.command("EVAL", COUNT_VALUES, 0)));
  }

  private static void await(String state, BooleanSupplier reached) throws InterruptedException {
    long start = System.nanoTime();
    while (!reached.getAsBoolean()) {
      if (System.nanoTime() - start > Bench.LIMIT.toNanos()) {
        throw new BenchmarkException("timed out waiting for Redis to have " + state, null);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
