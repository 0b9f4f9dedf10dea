/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.CommandCounter;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures locks: uncontended, contended by several processes, and with Redlock. */
final class Leases {
  private static final int WARM_ROUNDS = 15;

  private static final int SERVERS = 5;
  private static final LockSample.Workload NO_PAUSES = new LockSample.Workload(1000, 0, 0);

  /** The pauses let other threads get the lock, but are so short that some thread always waits. */
  private static final LockSample.Workload PAUSES = new LockSample.Workload(1000, 10_000, 0);

  private Leases() {}

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    List<Line> lines = new ArrayList<>(alone(bench));
    lines.add(Rows.LOCK_COMMANDS.of(commandsAlone(bench)));
    lines.addAll(contended(bench));
    lines.addAll(byMajority(bench));
    return lines;
  }

  private static List<Line> alone(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    Pairs young = new Pairs();
    Pairs pairs = new Pairs();
    try (WorkerProcess worker = bench.startWorker()) {
      for (int i = 0; i < WARM_ROUNDS; i++) {
        double ours = alone(worker, Way.PADDOCK, scale.warmCalls());
        double bound = alone(worker, Way.RECIPE, scale.warmCalls());
        if (i == 0) {
          young.add(ours, bound);
        }
      }
      for (int i = 0; i < scale.samples() * scale.hitPairs(); i++) {
        double ours = alone(worker, Way.PADDOCK, scale.fillKeys());
        pairs.add(ours, alone(worker, Way.RECIPE, scale.fillKeys()));
      }
    }
    return List.of(Rows.LOCK.of(pairs), Rows.firstLocks(scale).of(young));
  }

  private static double alone(WorkerProcess worker, Way way, int count)
      throws InterruptedException {
    worker.send(new Order.Alone(way, "alone", count));
    return worker.await(Report.Taken.class, Bench.LIMIT).medianNanos() / 1e3;
  }

  private static double commandsAlone(Bench bench) {
    int calls = bench.scale().countedCalls();
    try (PaddockLocker locker = new PaddockLocker(bench.server().uri());
        CommandCounter counter = CommandCounter.on(bench.server())) {
      // Load the scripts into Redis before counting.
      locker.acquire("counted").release();
      counter.reset();
      for (int i = 0; i < calls; i++) {
        locker.acquire("counted").release();
      }
      return Bench.commands(counter) / (double) calls;
    }
  }

  private static List<Line> contended(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    List<WorkerProcess> fleet = bench.fleet(scale.processes());
    for (int i = 0; i < 2; i++) {
      LockSample.take(fleet, Way.PADDOCK, PAUSES, scale.warmMillis());
      LockSample.take(fleet, Way.RECIPE, PAUSES, scale.warmMillis());
    }
    Slices away = new Slices();
    Slices atOnce = new Slices();
    for (int i = 0; i < scale.leasePairs(); i++) {
      away.add(fleet, PAUSES, scale.leaseMillis());
      atOnce.add(fleet, NO_PAUSES, scale.leaseMillis());
    }
    Pairs commands = new Pairs();
    try (CommandCounter counter = CommandCounter.on(bench.server())) {
      for (int i = 0; i < scale.countedHerds(); i++) {
        double ours = counted(bench, fleet, Way.PADDOCK, counter);
        commands.add(ours, counted(bench, fleet, Way.RECIPE, counter));
      }
    }
    return List.of(
        Rows.lockRate(scale).of(away.rate),
        Rows.lockHandover(scale).of(away.handOver),
        Rows.lockWait(scale).of(away.longest),
        Rows.lockCommands(scale).of(commands),
        Rows.NO_PAUSE_RATE.of(atOnce.rate),
        Rows.NO_PAUSE_WAIT.of(atOnce.longest));
  }

  /** Paired samples of Paddock's lock and the polling lock under contention. */
  private static final class Slices {
    final Pairs rate = new Pairs();
    final Pairs handOver = new Pairs();
    final Pairs longest = new Pairs();

    void add(List<WorkerProcess> fleet, LockSample.Workload work, long millis)
        throws InterruptedException {
      LockSample ours = LockSample.take(fleet, Way.PADDOCK, work, millis);
      LockSample recipe = LockSample.take(fleet, Way.RECIPE, work, millis);
      rate.add(ours.perSecond(), recipe.perSecond());
      handOver.add(
          ours.holds().handOverMicros(0.5) / 1e3, recipe.holds().handOverMicros(0.5) / 1e3);
      longest.add(ours.longestWaitMillis(), recipe.longestWaitMillis());
    }
  }

  private static List<Line> byMajority(Bench bench) throws IOException, InterruptedException {
    List<RedisServerProcess> servers = new ArrayList<>();
    try {
      for (int i = 0; i < SERVERS; i++) {
        servers.add(RedisServerProcess.start());
      }
      List<String> uris = servers.stream().map(RedisServerProcess::uri).toList();
      LettuceRedis.redlock(uris).bootstrap(RedlockBootstrap.NEW_SERVERS);
      try (WorkerProcess worker = bench.startWorker(servers)) {
        byMajority(worker, uris, false, bench.scale().warmCalls());
        byMajority(worker, uris, true, bench.scale().warmCalls());
        int count = bench.scale().majorityPairs();
        Report.Paired one = byMajority(worker, uris, false, count);
        Report.Paired two = byMajority(worker, uris, true, count);
        // Expect ACQUIRE and RELEASE, plus COMMIT in the second case, and a rare status check.
        if (one.scripts() > 2.5 || two.scripts() < 3) {
          throw new IllegalStateException(
              "unexpected number of Redlock rounds: "
                  + one.scripts()
                  + " and "
                  + two.scripts()
                  + " scripts per lock on each server");
        }
        return List.of(
            line(Rows.REDLOCK, one, one.boundNanos()),
            line(Rows.REDLOCK_COMMIT, two, two.boundNanos()),
            line(Rows.REDLOCK_VS_SCRIPTS, one, one.handNanos()),
            line(Rows.REDLOCK_COMMIT_VS_SCRIPTS, two, two.handNanos()));
      }
    } finally {
      servers.forEach(RedisServerProcess::close);
    }
  }

  private static Report.Paired byMajority(
      WorkerProcess worker, List<String> uris, boolean commit, int pairs)
      throws InterruptedException {
    worker.send(new Order.Majority(uris, commit, pairs));
    return worker.await(Report.Paired.class, Bench.LIMIT);
  }

  private static Line line(Row row, Report.Paired report, List<Long> boundNanos) {
    Pairs pairs = new Pairs();
    for (int i = 0; i < report.nanos().size(); i++) {
      pairs.add(report.nanos().get(i) / 1e3, boundNanos.get(i) / 1e3);
    }
    return row.of(pairs);
  }

  /** Returns the commands per acquisition. Ignores latencies, because MONITOR slows Redis. */
  private static double counted(
      Bench bench, List<WorkerProcess> fleet, Way way, CommandCounter counter)
      throws InterruptedException {
    counter.reset();
    int holds =
        LockSample.takeOnce(fleet, way, PAUSES, bench.scale().leaseMillis()).holds().count();
    double commands = Bench.commandsAtRest(counter);
    bench.say("  " + way + ", " + holds + " acquisitions: " + counter.counts());
    return commands / holds;
  }
}
