/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.cache;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.LibraryMetric;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Compares Paddock with other JVM libraries. Each round measures every library in turn, with the
 * same server, workers and values. Each library's {@code Reader} documents which API it calls.
 */
public final class Libraries {

  private static final int THREADS = 16;
  private static final long LOAD_MICROS = 1000;

  /** Reduces the number of keys, because libraries that lock the whole cache load them serially. */
  private static final int COLD_KEY_DIVISOR = 50;

  private static final int INVALIDATED_KEYS = 10;
  private static final int WARM_UP_HERDS_MAX = 10;
  private static final long WARM_UP_LOAD_MILLIS = 5;
  private static final int WARM_UP_KEYS_MIN = 10;

  private final Testbed testbed;
  private final Scale scale;
  private final List<ResultLine> lines = new ArrayList<>();
  private int prefixSequence;

  private Libraries(Testbed testbed) {
    this.testbed = testbed;
    this.scale = testbed.scale();
  }

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    Libraries libraries = new Libraries(testbed);
    libraries.measureHerds();
    try (WorkerProcess worker = testbed.startWorker()) {
      testbed.log("  cold fills");
      libraries.measureFills(worker);
      testbed.log("  hits");
      libraries.measureHits(worker);
      testbed.log("  near hits");
      libraries.measureNearHits();
      libraries.measureLostInvalidations(worker);
    }
    return libraries.lines;
  }

  private static final class PairsByLibrary {
    private final Map<Contender, Pairs> pairs = new EnumMap<>(Contender.class);

    void add(Contender library, double ours, double theirs) {
      pairs.computeIfAbsent(library, contender -> new Pairs()).add(ours, theirs);
    }
  }

  private void add(LibraryMetric metric, PairsByLibrary sides) {
    sides.pairs.forEach((library, pairs) -> lines.add(metric.row(library).of(pairs)));
  }

  private void measureHerds() throws IOException, InterruptedException {
    List<WorkerProcess> fleet = testbed.freshFleet(scale.processes());
    List<Contender> all = new ArrayList<>(LibraryMetric.LOADING_LIBRARIES);
    all.add(0, Contender.PADDOCK);
    for (Contender contender : all) {
      warmUp(fleet, contender);
    }
    testbed.log("  herds");
    PairsByLibrary p50 = new PairsByLibrary();
    PairsByLibrary p99 = new PairsByLibrary();
    Map<Contender, Double> maxLoads = new EnumMap<>(Contender.class);
    for (int i = 0; i < scale.libraryRounds(); i++) {
      Herds.Herd ours = runHerd(fleet, Contender.PADDOCK, maxLoads);
      for (Contender contender : LibraryMetric.LOADING_LIBRARIES) {
        Herds.Herd theirs = runHerd(fleet, contender, maxLoads);
        p50.add(contender, ours.p50Millis(), theirs.p50Millis());
        p99.add(contender, ours.p99Millis(), theirs.p99Millis());
      }
    }
    PairsByLibrary commands = new PairsByLibrary();
    try (CommandCounter counter = CommandCounter.on(testbed.server())) {
      for (int i = 0; i < scale.countedHerds(); i++) {
        double ours = countCommands(fleet, Contender.PADDOCK, counter, maxLoads);
        for (Contender contender : LibraryMetric.REDIS_LIBRARIES) {
          commands.add(contender, ours, countCommands(fleet, contender, counter, maxLoads));
        }
      }
    }
    PairsByLibrary loads = new PairsByLibrary();
    for (Contender contender : LibraryMetric.LOADING_LIBRARIES) {
      loads.add(
          contender, maxLoadsOf(maxLoads, Contender.PADDOCK), maxLoadsOf(maxLoads, contender));
    }
    add(LibraryMetric.LOADS, loads);
    add(LibraryMetric.COMMANDS, commands);
    add(LibraryMetric.P50, p50);
    add(LibraryMetric.P99, p99);
  }

  private static double maxLoadsOf(Map<Contender, Double> maxLoads, Contender contender) {
    return maxLoads.getOrDefault(contender, 0.0);
  }

  private Herds.Herd runHerd(
      List<WorkerProcess> fleet, Contender contender, Map<Contender, Double> maxLoads)
      throws InterruptedException {
    Herds.Herd herd = Herds.run(testbed, fleet, contender, scale.callers(), scale.loadMillis());
    maxLoads.merge(contender, (double) herd.loads(), Math::max);
    return herd;
  }

  private double countCommands(
      List<WorkerProcess> fleet,
      Contender contender,
      CommandCounter counter,
      Map<Contender, Double> maxLoads)
      throws InterruptedException {
    Herds.HerdCounts herd =
        Herds.countCommands(testbed, fleet, contender, scale.callers(), counter);
    maxLoads.merge(contender, (double) herd.loads(), Math::max);
    return herd.commands();
  }

  private void warmUp(List<WorkerProcess> fleet, Contender contender) throws InterruptedException {
    for (WorkerProcess worker : fleet) {
      String prefix = nextKeyPrefix(worker);
      worker.send(new Request.Fills(contender, prefix, WARM_UP_KEYS_MIN + scale.fillKeys(), 1, 0));
    }
    for (WorkerProcess worker : fleet) {
      worker.await(Reply.FillTimes.class, Testbed.TIMEOUT);
    }
    for (int i = 0; i < Math.min(WARM_UP_HERDS_MAX, scale.warmUpHerds()); i++) {
      Herds.run(testbed, fleet, contender, scale.callers(), WARM_UP_LOAD_MILLIS);
    }
  }

  private String nextKeyPrefix(WorkerProcess worker) {
    return "library-" + worker.pid() + "-" + prefixSequence++ + "-";
  }

  private void measureFills(WorkerProcess worker) throws InterruptedException {
    List<Contender> all = new ArrayList<>(LibraryMetric.REDIS_LIBRARIES);
    all.add(0, Contender.PADDOCK);
    for (Contender contender : all) {
      fill(worker, contender, 2 * scale.warmUpCalls(), 1, 0);
      fillsPerSecond(worker, contender);
    }
    PairsByLibrary one = new PairsByLibrary();
    for (int i = 0; i < scale.libraryRounds(); i++) {
      double ours = fill(worker, Contender.PADDOCK, scale.fillKeys(), 1, 0).medianNanos() / 1e3;
      for (Contender contender : LibraryMetric.REDIS_LIBRARIES) {
        one.add(
            contender, ours, fill(worker, contender, scale.fillKeys(), 1, 0).medianNanos() / 1e3);
      }
    }
    add(LibraryMetric.COLD_FILL, one);
    PairsByLibrary many = new PairsByLibrary();
    for (int i = 0; i < scale.throughputPairs(); i++) {
      double ours = fillsPerSecond(worker, Contender.PADDOCK);
      for (Contender contender : LibraryMetric.REDIS_LIBRARIES) {
        many.add(contender, ours, fillsPerSecond(worker, contender));
      }
    }
    add(LibraryMetric.FILLS, many);
  }

  private double fillsPerSecond(WorkerProcess worker, Contender contender)
      throws InterruptedException {
    int keys = Math.max(1, scale.coldKeys() / COLD_KEY_DIVISOR);
    return keys * 1e9 / fill(worker, contender, keys, THREADS, LOAD_MICROS).nanos();
  }

  private Reply.FillTimes fill(
      WorkerProcess worker, Contender contender, int keys, int threads, long loadMicros)
      throws InterruptedException {
    worker.send(new Request.Fills(contender, nextKeyPrefix(worker), keys, threads, loadMicros));
    return worker.await(Reply.FillTimes.class, Testbed.TIMEOUT);
  }

  private void measureHits(WorkerProcess worker) throws InterruptedException {
    int rounds = scale.libraryRounds();
    PairsByLibrary one = new PairsByLibrary();
    PairsByLibrary many = new PairsByLibrary();
    compareHits(one, worker, Contender.PADDOCK, LibraryMetric.REDIS_LIBRARIES, 1, rounds);
    compareHits(many, worker, Contender.PADDOCK, LibraryMetric.REDIS_LIBRARIES, THREADS, rounds);
    add(LibraryMetric.HIT_1, one);
    add(LibraryMetric.HIT_16, many);
  }

  /**
   * Gives each library a new JVM. A near hit is so short that its cost depends on what else the JIT
   * compiler has seen. JetCache, for example, calls the same method of Caffeine's as Paddock does.
   *
   * <p>Caffeine gets a new JVM for each round, because two JVMs can differ by more than Paddock and
   * Caffeine do.
   */
  private void measureNearHits() throws IOException, InterruptedException {
    int rounds = scale.samples() * scale.libraryRounds();
    PairsByLibrary one = new PairsByLibrary();
    PairsByLibrary many = new PairsByLibrary();
    for (Contender library : LibraryMetric.LOCAL_CACHE_LIBRARIES) {
      List<Contender> alone = List.of(library);
      int roundsPerJvm = library == Contender.CAFFEINE ? 1 : rounds;
      for (int done = 0; done < rounds; done += roundsPerJvm) {
        try (WorkerProcess worker = testbed.startWorker()) {
          compareHits(one, worker, Contender.PADDOCK_NEAR, alone, 1, roundsPerJvm);
          compareHits(many, worker, Contender.PADDOCK_NEAR, alone, THREADS, roundsPerJvm);
        }
      }
    }
    add(LibraryMetric.NEAR_1, one);
    add(LibraryMetric.NEAR_16, many);
  }

  private void compareHits(
      PairsByLibrary pairs,
      WorkerProcess worker,
      Contender ours,
      List<Contender> theirs,
      int threads,
      int rounds)
      throws InterruptedException {
    Throughput.measureHits(worker, ours, threads, false, scale.warmUpMillis());
    for (Contender contender : theirs) {
      Throughput.measureHits(worker, contender, threads, false, scale.warmUpMillis());
    }
    for (int i = 0; i < rounds; i++) {
      double reads = Throughput.measureHits(worker, ours, threads, false, scale.sampleMillis());
      for (Contender contender : theirs) {
        pairs.add(
            contender,
            reads,
            Throughput.measureHits(worker, contender, threads, false, scale.sampleMillis()));
      }
    }
  }

  private void measureLostInvalidations(WorkerProcess worker) throws InterruptedException {
    double ours = countStaleReads(worker, Contender.PADDOCK);
    for (Contender contender : LibraryMetric.LOADING_LIBRARIES) {
      lines.add(
          LibraryMetric.LOST_INVALIDATIONS
              .row(contender)
              .ofCounts(ours, countStaleReads(worker, contender)));
    }
  }

  private double countStaleReads(WorkerProcess worker, Contender contender)
      throws InterruptedException {
    worker.send(
        new Request.InvalidateDuringLoad(contender, nextKeyPrefix(worker), INVALIDATED_KEYS));
    return worker.await(Reply.StaleReads.class, Testbed.TIMEOUT).reads();
  }
}
