/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.ServerInfo;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import dev.paddock.testkit.internal.WallClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Measures thundering herds: callers in many processes that miss one key at the same moment. */
public final class Herds {
  private static final int PAIRS_BEFORE_WARM_UP = 3;
  private static final int POLLING_LOCK_HERDS = 5;

  private static final int WARM_UP_THREADS = 8;
  private static final long WARM_UP_LOAD_MILLIS = 5;

  /** The delay before a herd starts, so that all caller threads are ready. */
  private static final long START_DELAY_MICROS = 60_000;

  private static final AtomicLong KEY_SEQUENCE = new AtomicLong();

  /** The result of one herd. The callers' waits are measured from the end of the first load. */
  public record Herd(
      int loads, double p50Millis, double p99Millis, double jvmCpuMillis, double redisCpuMillis) {}

  record HerdCounts(int loads, double commands) {}

  private final List<ResultLine> lines = new ArrayList<>();
  private final Pairs jvmCpu = new Pairs();
  private final Pairs redisCpu = new Pairs();

  private Herds() {}

  public List<ResultLine> lines() {
    return lines;
  }

  public List<ResultLine> cpuLines() {
    return List.of(Rows.JVM_CPU.of(jvmCpu), Rows.REDIS_CPU.of(redisCpu));
  }

  public static Herds measure(Testbed testbed) throws IOException, InterruptedException {
    Herds all = new Herds();
    Scale scale = testbed.scale();

    Pairs firstP50 = new Pairs();
    Pairs firstP99 = new Pairs();
    for (int i = 0; i < scale.samples() * scale.newFleets(); i++) {
      measureFirstHerds(testbed, i % 2 == 0, firstP50, firstP99);
    }
    List<WorkerProcess> fleet = testbed.fleet(scale.processes());
    warmUp(testbed, fleet);

    Pairs p50 = new Pairs();
    Pairs p99 = new Pairs();
    double maxLoads = 0;
    for (int i = 0; i < scale.samples() * scale.herds(); i++) {
      Herd ours = run(testbed, fleet, Contender.PADDOCK, scale.callers(), scale.loadMillis());
      Herd bare = run(testbed, fleet, Contender.SINGLE_FLIGHT, scale.callers(), scale.loadMillis());
      maxLoads = Math.max(maxLoads, ours.loads());
      p50.add(ours.p50Millis(), bare.p50Millis());
      p99.add(ours.p99Millis(), bare.p99Millis());
      all.jvmCpu.add(ours.jvmCpuMillis(), bare.jvmCpuMillis());
      all.redisCpu.add(ours.redisCpuMillis(), bare.redisCpuMillis());
    }
    double[] recipeP50 = new double[POLLING_LOCK_HERDS];
    for (int i = 0; i < POLLING_LOCK_HERDS; i++) {
      recipeP50[i] =
          run(testbed, fleet, Contender.POLLING_LOCK, scale.callers(), scale.loadMillis())
              .p50Millis();
    }

    Pairs commands = new Pairs();
    double[] recipeCommands = new double[scale.countedHerds()];
    try (CommandCounter counter = CommandCounter.on(testbed.server())) {
      for (int i = 0; i < scale.countedHerds(); i++) {
        HerdCounts ours =
            countCommands(testbed, fleet, Contender.PADDOCK, scale.callers(), counter);
        HerdCounts bare =
            countCommands(testbed, fleet, Contender.SINGLE_FLIGHT, scale.callers(), counter);
        maxLoads = Math.max(maxLoads, ours.loads());
        commands.add(ours.commands(), bare.commands());
        recipeCommands[i] =
            countCommands(testbed, fleet, Contender.POLLING_LOCK, scale.callers(), counter)
                .commands();
      }
    }
    all.lines.add(Rows.HERD_LOADS.of(maxLoads));
    all.lines.add(Rows.herdCommands(scale).of(commands));
    all.lines.add(Rows.HERD_P50.of(p50));
    all.lines.add(Rows.HERD_P99.of(p99));
    all.lines.add(Rows.FIRST_HERDS_P50.of(firstP50));
    all.lines.add(Rows.FIRST_HERDS_P99.of(firstP99));
    all.lines.add(Rows.HERD_POLLING_COMMANDS.of(recipeCommands));
    all.lines.add(Rows.HERD_POLLING_P50.of(recipeP50));
    return all;
  }

  /**
   * Measures the first herds of newly started JVMs. The contender that runs first warms up Lettuce
   * for the second, so the caller alternates {@code paddockFirst}.
   */
  private static void measureFirstHerds(Testbed testbed, boolean paddockFirst, Pairs p50, Pairs p99)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    List<WorkerProcess> fleet = testbed.freshFleet(scale.processes());
    // Run uncached first, to warm up the threads and the reporting code but no Redis client.
    run(testbed, fleet, Contender.UNCACHED, scale.callers(), WARM_UP_LOAD_MILLIS);
    for (int i = 0; i < PAIRS_BEFORE_WARM_UP; i++) {
      Herd first =
          run(
              testbed,
              fleet,
              paddockFirst ? Contender.PADDOCK : Contender.SINGLE_FLIGHT,
              scale.callers(),
              scale.loadMillis());
      Herd second =
          run(
              testbed,
              fleet,
              paddockFirst ? Contender.SINGLE_FLIGHT : Contender.PADDOCK,
              scale.callers(),
              scale.loadMillis());
      Herd ours = paddockFirst ? first : second;
      Herd baseline = paddockFirst ? second : first;
      p50.add(ours.p50Millis(), baseline.p50Millis());
      p99.add(ours.p99Millis(), baseline.p99Millis());
    }
  }

  public static List<ResultLine> measureScaling(Testbed testbed)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    int most = 2 * scale.processes();
    List<WorkerProcess> fleet = testbed.fleet(most);
    // Open the subscriptions and load the scripts before counting.
    for (int i = 0; i < 2; i++) {
      run(testbed, fleet, Contender.PADDOCK, scale.callers(), WARM_UP_LOAD_MILLIS);
      run(testbed, fleet, Contender.SINGLE_FLIGHT, scale.callers(), WARM_UP_LOAD_MILLIS);
    }
    List<ResultLine> lines = new ArrayList<>();
    int maxLoads = 0;
    try (CommandCounter counter = CommandCounter.on(testbed.server())) {
      for (Scale.HerdSize size : scale.herdSizes()) {
        List<WorkerProcess> some = fleet.subList(0, size.processes());
        Pairs commands = new Pairs();
        for (int i = 0; i < scale.countedHerds(); i++) {
          HerdCounts ours =
              countCommands(testbed, some, Contender.PADDOCK, size.callers(), counter);
          HerdCounts bare =
              countCommands(testbed, some, Contender.SINGLE_FLIGHT, size.callers(), counter);
          maxLoads = Math.max(maxLoads, ours.loads());
          commands.add(ours.commands(), bare.commands());
        }
        lines.add(Rows.herdScale(size).of(commands));
      }
    }
    lines.add(Rows.HERD_SCALE_LOADS.of(maxLoads));
    return lines;
  }

  /** Warms up the JIT equally for all contenders. */
  private static void warmUp(Testbed testbed, List<WorkerProcess> fleet)
      throws InterruptedException {
    for (int i = 0; i < 2; i++) {
      for (Contender contender :
          List.of(Contender.PADDOCK, Contender.SINGLE_FLIGHT, Contender.POLLING_LOCK)) {
        for (WorkerProcess worker : fleet) {
          String prefix = "warm-" + KEY_SEQUENCE.incrementAndGet() + "-";
          worker.send(
              new Request.Fills(
                  contender, prefix, testbed.scale().warmUpCalls() * 3 / 2, WARM_UP_THREADS, 0));
        }
        for (WorkerProcess worker : fleet) {
          worker.await(Reply.FillTimes.class, Testbed.TIMEOUT);
        }
      }
    }
    for (int i = 0; i < testbed.scale().warmUpHerds(); i++) {
      run(testbed, fleet, Contender.PADDOCK, testbed.scale().callers(), WARM_UP_LOAD_MILLIS);
      run(testbed, fleet, Contender.SINGLE_FLIGHT, testbed.scale().callers(), WARM_UP_LOAD_MILLIS);
      run(testbed, fleet, Contender.POLLING_LOCK, testbed.scale().callers(), WARM_UP_LOAD_MILLIS);
    }
  }

  /** Counts the commands of one herd. Ignores its latencies, because MONITOR slows Redis. */
  static HerdCounts countCommands(
      Testbed testbed,
      List<WorkerProcess> fleet,
      Contender contender,
      int callers,
      CommandCounter counter)
      throws InterruptedException {
    counter.reset();
    Herd herd = run(testbed, fleet, contender, callers, testbed.scale().loadMillis());
    // Wait until Redis is idle, because the final UNSUBSCRIBE is sent after the callers return.
    long count = Testbed.commandsWhenIdle(counter);
    testbed.log("  " + contender + ", " + fleet.size() + " x " + callers + ": " + counter.counts());
    return new HerdCounts(herd.loads(), count);
  }

  public static Herd run(
      Testbed testbed, List<WorkerProcess> fleet, Contender contender, int callers, long loadMillis)
      throws InterruptedException {
    String key = "herd-" + KEY_SEQUENCE.incrementAndGet();
    double redisBefore = redisCpuMillis(testbed);
    long start = WallClock.nowMicros() + START_DELAY_MICROS;
    for (WorkerProcess worker : fleet) {
      worker.send(new Request.Herd(contender, key, callers, start, loadMillis));
    }
    List<Reply.HerdTimes> reports = new ArrayList<>();
    for (WorkerProcess worker : fleet) {
      reports.add(worker.await(Reply.HerdTimes.class, Testbed.TIMEOUT));
    }
    double redis = redisCpuMillis(testbed) - redisBefore;
    List<Long> loadEnds = reports.stream().flatMap(each -> each.loadEndMicros().stream()).toList();
    if (loadEnds.isEmpty()) {
      throw new BenchmarkException("no caller ran the loader", null);
    }
    long loaded = Collections.min(loadEnds);
    double[] waits =
        reports.stream()
            .flatMap(each -> each.answerMicros().stream())
            .mapToDouble(answer -> (answer - loaded) / 1e3)
            .toArray();
    return new Herd(
        loadEnds.size(),
        Pairs.quantile(0.5, waits),
        Pairs.quantile(0.99, waits),
        reports.stream().mapToDouble(each -> each.cpuNanos() / 1e6).sum(),
        redis);
  }

  private static double redisCpuMillis(Testbed testbed) {
    return ServerInfo.of(testbed.server().console(), "cpu").cpuSeconds() * 1e3;
  }
}
