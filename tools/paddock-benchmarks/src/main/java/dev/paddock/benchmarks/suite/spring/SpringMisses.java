/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.Objects.requireNonNull;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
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
public final class SpringMisses {
  private static final int THREADS = 16;
  private static final long LOAD_MICROS = 1000;
  private static final long SLOW_LOAD_MICROS = 10_000;
  private static final int WARM_UP_ROUNDS = 5;
  private static final long POLL_MILLIS = 1;
  private static final List<Contender> ADOPTED_AND_PLAIN =
      List.of(Contender.ADOPTED, Contender.PLAIN_SPRING);
  private static final List<Contender> MINIMAL_ADOPTED_AND_PLAIN =
      List.of(Contender.MINIMAL_WRITER, Contender.ADOPTED, Contender.PLAIN_SPRING);
  private static final String COUNT_VALUES_SCRIPT =
      "return redis.call('DBSIZE') - #redis.call('KEYS', 'pdk:adopted:*')";
  private static final String POPULATE_SCRIPT =
      "for i = 0, ARGV[1] - 1 do redis.call('SET', ARGV[2] .. i, ARGV[3]) end";

  /** Starts with the last key, so that a poll is cheap until the writes are almost done. */
  private static final String ALL_WRITTEN_SCRIPT =
      """
      for i = ARGV[1] - 1, 0, -1 do
        if redis.call('EXISTS', ARGV[2] .. i) ~= tonumber(ARGV[3]) then return 0 end
      end
      return 1
      """;

  private record Calls(long count, long nanos) {}

  private interface Workload {
    Calls run(Contender contender) throws InterruptedException;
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

  private record Rounds(List<Map<Contender, Sample>> all) {
    Pairs adoptedVersus(Contender baseline, ToDoubleFunction<Sample> value) {
      return of(Contender.ADOPTED, baseline, value);
    }

    Pairs of(Contender contender, Contender baseline, ToDoubleFunction<Sample> value) {
      Pairs pairs = new Pairs();
      for (Map<Contender, Sample> round : all) {
        pairs.add(
            value.applyAsDouble(requireNonNull(round.get(contender))),
            value.applyAsDouble(requireNonNull(round.get(baseline))));
      }
      return pairs;
    }

    List<ResultLine> cost(Rows.Cost rows, Contender baseline) {
      return List.of(
          rows.cpu().of(adoptedVersus(baseline, Sample::cpuMicrosPerCall)),
          rows.allocation().of(adoptedVersus(baseline, Sample::bytesPerCall)));
    }
  }

  private final Testbed testbed;
  private final Scale scale;
  private final RedisConsole redis;
  private final WorkerProcess worker;
  private int round;

  private SpringMisses(Testbed testbed, WorkerProcess worker) {
    this.testbed = testbed;
    this.scale = testbed.scale();
    this.redis = testbed.server().console();
    this.worker = worker;
  }

  /** Measures misses, hits, puts, evictions and clears on an adopted cache, in a new worker JVM. */
  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    try (WorkerProcess worker = testbed.startWorker()) {
      return new SpringMisses(testbed, worker).measureAll();
    }
  }

  public static List<ResultLine> measureUnprotected(Testbed testbed)
      throws IOException, InterruptedException {
    try (WorkerProcess worker = testbed.startWorker()) {
      return new SpringMisses(testbed, worker).unprotectedLines();
    }
  }

  private List<ResultLine> unprotectedLines() throws InterruptedException {
    List<Contender> sides =
        List.of(Contender.OBSERVED, Contender.UNPROTECTED, Contender.PLAIN_SPRING);
    Rounds misses =
        compare(
            "misses",
            sides,
            WARM_UP_ROUNDS,
            scale.throughputPairs(),
            contender -> timeMisses(contender, scale.coldKeys(), LOAD_MICROS));
    Rounds hits = compare("hits", sides, WARM_UP_ROUNDS, scale.fillPairs(), this::timeHits);
    return List.of(
        Rows.OBSERVED_HIT.of(
            hits.of(Contender.OBSERVED, Contender.PLAIN_SPRING, Sample::perSecond)),
        Rows.UNPROTECTED_HIT.of(
            hits.of(Contender.UNPROTECTED, Contender.PLAIN_SPRING, Sample::perSecond)),
        Rows.OBSERVED_MISS.of(
            misses.of(Contender.OBSERVED, Contender.PLAIN_SPRING, Sample::perSecond)),
        Rows.UNPROTECTED_MISS.of(
            misses.of(Contender.UNPROTECTED, Contender.PLAIN_SPRING, Sample::perSecond)));
  }

  private List<ResultLine> measureAll() throws InterruptedException {
    int few = scale.throughputPairs();
    int many = scale.fillPairs();
    Rounds misses =
        compare(
            "misses",
            MINIMAL_ADOPTED_AND_PLAIN,
            WARM_UP_ROUNDS,
            few,
            contender -> timeMisses(contender, scale.coldKeys(), LOAD_MICROS));
    Rounds absences =
        compare(
            "absent rows", MINIMAL_ADOPTED_AND_PLAIN, WARM_UP_ROUNDS, few, this::timeAbsentReads);
    Rounds slow =
        compare(
            "slow misses",
            ADOPTED_AND_PLAIN,
            0,
            few,
            contender -> timeMisses(contender, scale.coldKeys() / 4, SLOW_LOAD_MICROS));
    Rounds hits = compare("hits", ADOPTED_AND_PLAIN, WARM_UP_ROUNDS, many, this::timeHits);
    Rounds evictions =
        compare("evictions", ADOPTED_AND_PLAIN, WARM_UP_ROUNDS, many, this::timeEvictions);
    Rounds puts = compare("puts", ADOPTED_AND_PLAIN, WARM_UP_ROUNDS, many, this::timePuts);
    Rounds clears = compare("clears", ADOPTED_AND_PLAIN, 1, few, this::timeClear);

    List<ResultLine> lines = new ArrayList<>();
    lines.add(Rows.SPRING_MISS.of(misses.adoptedVersus(Contender.PLAIN_SPRING, Sample::perSecond)));
    lines.add(
        Rows.SPRING_ABSENT.of(absences.adoptedVersus(Contender.PLAIN_SPRING, Sample::perSecond)));
    lines.add(
        Rows.springClear(scale).of(clears.adoptedVersus(Contender.PLAIN_SPRING, Sample::millis)));
    lines.add(
        Rows.MISS_VS_MINIMAL.of(misses.adoptedVersus(Contender.MINIMAL_WRITER, Sample::perSecond)));
    lines.add(
        Rows.ABSENT_VS_MINIMAL.of(
            absences.adoptedVersus(Contender.MINIMAL_WRITER, Sample::perSecond)));
    lines.add(Rows.SLOW_MISS.of(slow.adoptedVersus(Contender.PLAIN_SPRING, Sample::perSecond)));
    lines.add(Rows.EVICTION.of(evictions.adoptedVersus(Contender.PLAIN_SPRING, Sample::perSecond)));
    lines.add(Rows.PUT.of(puts.adoptedVersus(Contender.PLAIN_SPRING, Sample::perSecond)));
    lines.addAll(hits.cost(Rows.HIT_COST, Contender.PLAIN_SPRING));
    lines.addAll(misses.cost(Rows.MISS_COST, Contender.PLAIN_SPRING));
    lines.addAll(misses.cost(Rows.MISS_COST_VS_MINIMAL, Contender.MINIMAL_WRITER));
    lines.addAll(absences.cost(Rows.ABSENT_COST, Contender.PLAIN_SPRING));
    lines.addAll(evictions.cost(Rows.EVICTION_COST, Contender.PLAIN_SPRING));
    lines.addAll(puts.cost(Rows.PUT_COST, Contender.PLAIN_SPRING));
    return lines;
  }

  private Rounds compare(
      String name, List<Contender> sides, int warmRounds, int rounds, Workload workload)
      throws InterruptedException {
    testbed.log("  " + name);
    List<Map<Contender, Sample>> all = new ArrayList<>();
    for (int i = -warmRounds; i < scale.samples() * rounds; i++) {
      Map<Contender, Sample> samples = new EnumMap<>(Contender.class);
      for (Contender contender : sides) {
        samples.put(contender, sample(workload, contender));
      }
      if (i >= 0) {
        all.add(samples);
      }
    }
    return new Rounds(all);
  }

  private Sample sample(Workload workload, Contender contender) throws InterruptedException {
    // Remove earlier samples' keys, which would slow down the scan that clears a cache.
    redis.command("FLUSHALL");
    Reply.Usage before = callWorker(new Request.Usage(), Reply.Usage.class);
    Calls calls = workload.run(contender);
    Reply.Usage after = callWorker(new Request.Usage(), Reply.Usage.class);
    return new Sample(
        calls,
        after.cpuNanos() - before.cpuNanos(),
        after.allocatedBytes() - before.allocatedBytes());
  }

  private Calls timeMisses(Contender contender, int keys, long loadMicros)
      throws InterruptedException {
    long nanos = callWorker(coldReads(contender, keys, loadMicros), Reply.FillTimes.class).nanos();
    awaitFills(keys);
    return new Calls(keys, nanos);
  }

  private Calls timeAbsentReads(Contender contender) throws InterruptedException {
    Request reads = new Request.AbsentReads(coldReads(contender, scale.coldKeys(), LOAD_MICROS));
    long nanos = callWorker(reads, Reply.FillTimes.class).nanos();
    awaitKeys(0);
    return new Calls(scale.coldKeys(), nanos);
  }

  private Request.Fills coldReads(Contender contender, int keys, long loadMicros) {
    return new Request.Fills(contender, "miss-" + round++ + "-", keys, THREADS, loadMicros);
  }

  private Calls timeHits(Contender contender) throws InterruptedException {
    Reply.HitCount hits =
        callWorker(
            new Request.Hits(contender, THREADS, false, scale.sampleMillis()),
            Reply.HitCount.class);
    return new Calls(hits.reads(), hits.nanos());
  }

  private Calls timeEvictions(Contender contender) throws InterruptedException {
    String prefix = "evicted-" + round++ + "-";
    int keys = scale.coldKeys();
    redis.command(
        "EVAL", POPULATE_SCRIPT, 0, keys, AnnotatedReader.KEY_PREFIX + prefix, Payload.value());
    return timeWrites(new Request.Writes(contender, false, prefix, keys, THREADS));
  }

  private Calls timePuts(Contender contender) throws InterruptedException {
    return timeWrites(
        new Request.Writes(contender, true, "put-" + round++ + "-", scale.coldKeys(), THREADS));
  }

  /**
   * Times writes until Redis has applied them all, because Spring writes in the background. It
   * looks only at the values' keys, since the marks that Paddock leaves beside them last for
   * seconds.
   */
  private Calls timeWrites(Request.Writes writes) throws InterruptedException {
    long nanos = callWorker(writes, Reply.Elapsed.class).nanos();
    long returned = System.nanoTime();
    String prefix = AnnotatedReader.KEY_PREFIX + writes.prefix();
    int exists = writes.puts() ? 1 : 0;
    long applied =
        await(
            "applied all writes",
            () ->
                Long.valueOf(1)
                    .equals(
                        redis.command(
                            "EVAL", ALL_WRITTEN_SCRIPT, 0, writes.count(), prefix, exists)));
    return new Calls(writes.count(), nanos + applied - returned);
  }

  private Calls timeClear(Contender contender) throws InterruptedException {
    redis.command(
        "EVAL",
        POPULATE_SCRIPT,
        0,
        scale.clearedKeys(),
        AnnotatedReader.KEY_PREFIX,
        Payload.value());
    long nanos = callWorker(new Request.Clear(contender), Reply.Elapsed.class).nanos();
    awaitKeys(0);
    return new Calls(1, nanos);
  }

  private <R extends Reply> R callWorker(Request request, Class<R> report)
      throws InterruptedException {
    worker.send(request);
    return worker.await(report, Testbed.TIMEOUT);
  }

  /** Waits for Spring's background writes, so that they do not slow the next sample. */
  private void awaitKeys(long expected) throws InterruptedException {
    await(expected + " keys", () -> Long.valueOf(expected).equals(redis.command("DBSIZE")));
  }

  /** Waits until Redis has all values. Polls DBSIZE first, because an exact count is slow. */
  private void awaitFills(long expected) throws InterruptedException {
    await(
        expected + " keys", () -> redis.command("DBSIZE") instanceof Long keys && keys >= expected);
    await(
        expected + " values",
        () -> Long.valueOf(expected).equals(redis.command("EVAL", COUNT_VALUES_SCRIPT, 0)));
  }

  /** Returns when the successful poll began, as a {@link System#nanoTime}. */
  private static long await(String state, BooleanSupplier reached) throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      long polled = System.nanoTime();
      if (reached.getAsBoolean()) {
        return polled;
      }
      if (polled - start > Testbed.TIMEOUT.toNanos()) {
        throw new BenchmarkException("timed out waiting for Redis to have " + state, null);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
