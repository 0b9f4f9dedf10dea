/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.testkit.CommandCounter;
import dev.paddock.testkit.internal.WallClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Measures thundering herds: callers in many processes that miss one key at the same moment. */
final class Herds {
  private static final int YOUNG_PAIRS = 3;
  private static final int RECIPE_HERDS = 5;

  private static final int WARM_THREADS = 8;
  private static final long WARM_LOAD_MILLIS = 5;
  private static final int MANY_CALLERS = 200;

  /** The delay before a herd starts, so that all caller threads are ready. */
  private static final long GATHER_MICROS = 60_000;

  private static final AtomicLong NUMBER = new AtomicLong();

  /** The result of one herd. Its percentiles time each call from the end of the first load. */
  record Herd(
      int loads, double p50Millis, double p99Millis, double jvmCpuMillis, double redisCpuMillis) {}

  record Counted(int loads, double commands) {}

  private final List<Line> lines = new ArrayList<>();
  private final Pairs jvmCpu = new Pairs();
  private final Pairs redisCpu = new Pairs();

  private Herds() {}

  List<Line> lines() {
    return lines;
  }

  List<Line> cpuLines() {
    return List.of(Rows.JVM_CPU.of(jvmCpu), Rows.REDIS_CPU.of(redisCpu));
  }

  static Herds measure(Bench bench) throws IOException, InterruptedException {
    Herds all = new Herds();
    Scale scale = bench.scale();

    Pairs youngP50 = new Pairs();
    Pairs youngP99 = new Pairs();
    for (int i = 0; i < scale.samples() * scale.newFleets(); i++) {
      firstHerds(bench, i % 2 == 0, youngP50, youngP99);
    }
    List<WorkerProcess> fleet = bench.fleet(scale.processes());
    warm(bench, fleet);

    Pairs p50 = new Pairs();
    Pairs p99 = new Pairs();
    double mostLoads = 0;
    for (int i = 0; i < scale.samples() * scale.herds(); i++) {
      Herd ours = run(bench, fleet, Way.PADDOCK, scale.callers(), scale.loadMillis());
      Herd bare = run(bench, fleet, Way.BARE, scale.callers(), scale.loadMillis());
      mostLoads = Math.max(mostLoads, ours.loads());
      p50.add(ours.p50Millis(), bare.p50Millis());
      p99.add(ours.p99Millis(), bare.p99Millis());
      all.jvmCpu.add(ours.jvmCpuMillis(), bare.jvmCpuMillis());
      all.redisCpu.add(ours.redisCpuMillis(), bare.redisCpuMillis());
    }
    double[] recipeP50 = new double[RECIPE_HERDS];
    for (int i = 0; i < RECIPE_HERDS; i++) {
      recipeP50[i] = run(bench, fleet, Way.RECIPE, scale.callers(), scale.loadMillis()).p50Millis();
    }

    Pairs commands = new Pairs();
    double[] recipeCommands = new double[scale.countedHerds()];
    try (CommandCounter counter = CommandCounter.on(bench.server())) {
      for (int i = 0; i < scale.countedHerds(); i++) {
        Counted ours = counted(bench, fleet, Way.PADDOCK, scale.callers(), counter);
        Counted bare = counted(bench, fleet, Way.BARE, scale.callers(), counter);
        mostLoads = Math.max(mostLoads, ours.loads());
        commands.add(ours.commands(), bare.commands());
        recipeCommands[i] = counted(bench, fleet, Way.RECIPE, scale.callers(), counter).commands();
      }
    }
    all.lines.add(Rows.HERD_LOADS.of(mostLoads));
    all.lines.add(Rows.herdCommands(scale).of(commands));
    all.lines.add(Rows.HERD_P50.of(p50));
    all.lines.add(Rows.HERD_P99.of(p99));
    all.lines.add(Rows.FIRST_HERDS_P50.of(youngP50));
    all.lines.add(Rows.FIRST_HERDS_P99.of(youngP99));
    all.lines.add(Rows.HERD_RECIPE_COMMANDS.of(recipeCommands));
    all.lines.add(Rows.HERD_RECIPE_P50.of(recipeP50));
    return all;
  }

  /**
   * Measures the first herds of newly started JVMs. The side that goes first warms up Lettuce for
   * the other, so the caller alternates the order.
   */
  private static void firstHerds(Bench bench, boolean paddockFirst, Pairs p50, Pairs p99)
      throws IOException, InterruptedException {
    Scale scale = bench.scale();
    List<WorkerProcess> fleet = bench.freshFleet(scale.processes());
    // Starts the caller threads and loads the reporting code, without touching a client.
    run(bench, fleet, Way.UNCACHED, scale.callers(), WARM_LOAD_MILLIS);
    for (int i = 0; i < YOUNG_PAIRS; i++) {
      Herd first =
          run(
              bench,
              fleet,
              paddockFirst ? Way.PADDOCK : Way.BARE,
              scale.callers(),
              scale.loadMillis());
      Herd second =
          run(
              bench,
              fleet,
              paddockFirst ? Way.BARE : Way.PADDOCK,
              scale.callers(),
              scale.loadMillis());
      Herd ours = paddockFirst ? first : second;
      Herd baseline = paddockFirst ? second : first;
      p50.add(ours.p50Millis(), baseline.p50Millis());
      p99.add(ours.p99Millis(), baseline.p99Millis());
    }
  }

  static List<Line> scale(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    int most = 2 * scale.processes();
    List<WorkerProcess> fleet = bench.fleet(most);
    // Open the subscriptions and load the scripts before counting.
    for (int i = 0; i < 2; i++) {
      run(bench, fleet, Way.PADDOCK, scale.callers(), WARM_LOAD_MILLIS);
      run(bench, fleet, Way.BARE, scale.callers(), WARM_LOAD_MILLIS);
    }
    List<Line> lines = new ArrayList<>();
    int mostLoads = 0;
    try (CommandCounter counter = CommandCounter.on(bench.server())) {
      for (Size size : sizes(scale)) {
        List<WorkerProcess> some = fleet.subList(0, size.processes());
        Pairs commands = new Pairs();
        for (int i = 0; i < scale.countedHerds(); i++) {
          Counted ours = counted(bench, some, Way.PADDOCK, size.callers(), counter);
          Counted bare = counted(bench, some, Way.BARE, size.callers(), counter);
          mostLoads = Math.max(mostLoads, ours.loads());
          commands.add(ours.commands(), bare.commands());
        }
        lines.add(Rows.herdScale(size).of(commands));
      }
    }
    lines.add(Rows.HERD_SCALE_LOADS.of(mostLoads));
    return lines;
  }

  /** The number of processes in a herd, and the number of callers in each process. */
  record Size(int processes, int callers) {}

  static List<Size> sizes(Scale scale) {
    return List.of(
        new Size(scale.processes() / 2, scale.callers()),
        new Size(scale.processes(), scale.callers()),
        new Size(2 * scale.processes(), scale.callers()),
        new Size(scale.processes(), MANY_CALLERS));
  }

  /** Warms up the JIT equally for all contenders. */
  private static void warm(Bench bench, List<WorkerProcess> fleet) throws InterruptedException {
    for (int i = 0; i < 2; i++) {
      for (Way way : List.of(Way.PADDOCK, Way.BARE, Way.RECIPE)) {
        for (WorkerProcess worker : fleet) {
          String prefix = "warm-" + NUMBER.incrementAndGet() + "-";
          worker.send(
              new Order.Fills(way, prefix, bench.scale().warmCalls() * 3 / 2, WARM_THREADS, 0));
        }
        for (WorkerProcess worker : fleet) {
          worker.await(Report.Filled.class, Bench.LIMIT);
        }
      }
    }
    for (int i = 0; i < bench.scale().warmHerds(); i++) {
      run(bench, fleet, Way.PADDOCK, bench.scale().callers(), WARM_LOAD_MILLIS);
      run(bench, fleet, Way.BARE, bench.scale().callers(), WARM_LOAD_MILLIS);
      run(bench, fleet, Way.RECIPE, bench.scale().callers(), WARM_LOAD_MILLIS);
    }
  }

  /** Counts the commands of one herd. Ignores its latencies, because MONITOR slows Redis. */
  static Counted counted(
      Bench bench, List<WorkerProcess> fleet, Way way, int callers, CommandCounter counter)
      throws InterruptedException {
    counter.reset();
    Herd herd = run(bench, fleet, way, callers, bench.scale().loadMillis());
    // Callers are answered before the last command, an UNSUBSCRIBE, is sent.
    long count = Bench.commandsAtRest(counter);
    bench.say("  " + way + ", " + fleet.size() + " x " + callers + ": " + counter.counts());
    return new Counted(herd.loads(), count);
  }

  static Herd run(Bench bench, List<WorkerProcess> fleet, Way way, int callers, long loadMillis)
      throws InterruptedException {
    String key = "herd-" + NUMBER.incrementAndGet();
    double redisBefore = redisCpuMillis(bench);
    long start = WallClock.micros() + GATHER_MICROS;
    for (WorkerProcess worker : fleet) {
      worker.send(new Order.Herd(way, key, callers, start, loadMillis));
    }
    List<Report.Herded> reports = new ArrayList<>();
    for (WorkerProcess worker : fleet) {
      reports.add(worker.await(Report.Herded.class, Bench.LIMIT));
    }
    double redis = redisCpuMillis(bench) - redisBefore;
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

  private static double redisCpuMillis(Bench bench) {
    double seconds = 0;
    for (String line : bench.server().console().text("INFO", "cpu").lines().toList()) {
      if (line.startsWith("used_cpu_sys:") || line.startsWith("used_cpu_user:")) {
        seconds += Double.parseDouble(line.substring(line.indexOf(':') + 1).strip());
      }
    }
    return seconds * 1e3;
  }
}
