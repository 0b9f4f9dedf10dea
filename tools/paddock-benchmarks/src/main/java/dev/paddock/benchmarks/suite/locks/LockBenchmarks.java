/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.locks;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.PaddockLocker;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

public final class LockBenchmarks {
  private static final int WARM_UP_ROUNDS = 15;

  private static final int REDLOCK_SERVERS = 5;
  private static final LockSample.Workload NO_PAUSES = new LockSample.Workload(1000, 0, 0);

  /** The pauses let other threads get the lock, but are so short that some thread always waits. */
  private static final LockSample.Workload WITH_PAUSES = new LockSample.Workload(1000, 10_000, 0);

  private LockBenchmarks() {}

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    List<ResultLine> lines = new ArrayList<>(measureUncontended(testbed));
    lines.add(Rows.LOCK_COMMANDS.of(uncontendedCommands(testbed)));
    lines.addAll(measureContended(testbed));
    lines.addAll(measureRedlock(testbed));
    return lines;
  }

  private static List<ResultLine> measureUncontended(Testbed testbed)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    Pairs beforeWarmUp = new Pairs();
    Pairs pairs = new Pairs();
    try (WorkerProcess worker = testbed.startWorker()) {
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        double ours = measureUncontended(worker, Contender.PADDOCK, scale.warmUpCalls());
        double baseline = measureUncontended(worker, Contender.POLLING_LOCK, scale.warmUpCalls());
        if (i == 0) {
          beforeWarmUp.add(ours, baseline);
        }
      }
      for (int i = 0; i < scale.samples() * scale.hitPairs(); i++) {
        double ours = measureUncontended(worker, Contender.PADDOCK, scale.fillKeys());
        pairs.add(ours, measureUncontended(worker, Contender.POLLING_LOCK, scale.fillKeys()));
      }
    }
    return List.of(Rows.LOCK.of(pairs), Rows.FIRST_LOCKS.of(beforeWarmUp));
  }

  private static double measureUncontended(WorkerProcess worker, Contender contender, int count)
      throws InterruptedException {
    worker.send(new Request.UncontendedLock(contender, "alone", count));
    return worker.await(Reply.LockTime.class, Testbed.TIMEOUT).medianNanos() / 1e3;
  }

  private static double uncontendedCommands(Testbed testbed) {
    int calls = testbed.scale().countedCalls();
    try (PaddockLocker locker = new PaddockLocker(testbed.server().uri());
        CommandCounter counter = CommandCounter.on(testbed.server())) {
      // Load the scripts into Redis before counting.
      locker.acquire("counted").release();
      counter.reset();
      for (int i = 0; i < calls; i++) {
        locker.acquire("counted").release();
      }
      return Testbed.commands(counter) / (double) calls;
    }
  }

  private static List<ResultLine> measureContended(Testbed testbed)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    List<WorkerProcess> fleet = testbed.fleet(scale.processes());
    for (int i = 0; i < 2; i++) {
      LockSample.take(fleet, Contender.PADDOCK, WITH_PAUSES, scale.warmUpMillis());
      LockSample.take(fleet, Contender.POLLING_LOCK, WITH_PAUSES, scale.warmUpMillis());
    }
    ContendedSamples withPauses = new ContendedSamples();
    ContendedSamples withoutPauses = new ContendedSamples();
    for (int i = 0; i < scale.lockPairs(); i++) {
      withPauses.add(fleet, WITH_PAUSES, scale.lockSampleMillis());
      withoutPauses.add(fleet, NO_PAUSES, scale.lockSampleMillis());
    }
    Pairs commands = new Pairs();
    try (CommandCounter counter = CommandCounter.on(testbed.server())) {
      for (int i = 0; i < scale.countedHerds(); i++) {
        double ours = countCommands(testbed, fleet, Contender.PADDOCK, counter);
        commands.add(ours, countCommands(testbed, fleet, Contender.POLLING_LOCK, counter));
      }
    }
    return List.of(
        Rows.CONTENDED_RATE.of(withPauses.rate),
        Rows.CONTENDED_HANDOVER.of(withPauses.handOver),
        Rows.CONTENDED_WAIT.of(withPauses.longestWait),
        Rows.CONTENDED_COMMANDS.of(commands),
        Rows.NO_PAUSE_RATE.of(withoutPauses.rate),
        Rows.NO_PAUSE_WAIT.of(withoutPauses.longestWait));
  }

  private static final class ContendedSamples {
    final Pairs rate = new Pairs();
    final Pairs handOver = new Pairs();
    final Pairs longestWait = new Pairs();

    void add(List<WorkerProcess> fleet, LockSample.Workload work, long millis)
        throws InterruptedException {
      LockSample ours = LockSample.take(fleet, Contender.PADDOCK, work, millis);
      LockSample polling = LockSample.take(fleet, Contender.POLLING_LOCK, work, millis);
      rate.add(ours.perSecond(), polling.perSecond());
      handOver.add(
          ours.holds().handOverMicros(0.5) / 1e3, polling.holds().handOverMicros(0.5) / 1e3);
      longestWait.add(ours.longestWaitMillis(), polling.longestWaitMillis());
    }
  }

  private static List<ResultLine> measureRedlock(Testbed testbed)
      throws IOException, InterruptedException {
    List<RedisServerProcess> servers = new ArrayList<>();
    try {
      for (int i = 0; i < REDLOCK_SERVERS; i++) {
        servers.add(RedisServerProcess.start());
      }
      List<String> uris = servers.stream().map(RedisServerProcess::uri).toList();
      LettuceRedis.redlock(uris).bootstrap(RedlockBootstrap.NEW_SERVERS);
      try (WorkerProcess worker = testbed.startWorker(servers)) {
        measureRedlock(worker, uris, false, testbed.scale().warmUpCalls());
        measureRedlock(worker, uris, true, testbed.scale().warmUpCalls());
        int count = testbed.scale().redlockPairs();
        Reply.RedlockTimes one = measureRedlock(worker, uris, false, count);
        Reply.RedlockTimes two = measureRedlock(worker, uris, true, count);
        // Expect two scripts per lock (ACQUIRE, RELEASE) in the first run, and a third (COMMIT) in
        // the second. The margin allows for occasional status checks.
        if (one.scripts() > 2.5 || two.scripts() < 3) {
          throw new IllegalStateException(
              "unexpected number of Redlock rounds: "
                  + one.scripts()
                  + " and "
                  + two.scripts()
                  + " scripts per lock on each server");
        }
        return List.of(
            line(Rows.REDLOCK, one, one.baselineNanos()),
            line(Rows.REDLOCK_COMMIT, two, two.baselineNanos()),
            line(Rows.REDLOCK_VS_SCRIPTS, one, one.scriptsOnlyNanos()),
            line(Rows.REDLOCK_COMMIT_VS_SCRIPTS, two, two.scriptsOnlyNanos()));
      }
    } finally {
      servers.forEach(RedisServerProcess::close);
    }
  }

  private static Reply.RedlockTimes measureRedlock(
      WorkerProcess worker, List<String> uris, boolean commit, int pairs)
      throws InterruptedException {
    worker.send(new Request.Redlock(uris, commit, pairs));
    return worker.await(Reply.RedlockTimes.class, Testbed.TIMEOUT);
  }

  private static ResultLine line(Row row, Reply.RedlockTimes report, List<Long> baselineNanos) {
    Pairs pairs = new Pairs();
    for (int i = 0; i < report.nanos().size(); i++) {
      pairs.add(report.nanos().get(i) / 1e3, baselineNanos.get(i) / 1e3);
    }
    return row.of(pairs);
  }

  /** Returns the commands per acquisition. Ignores latencies, because MONITOR slows Redis. */
  private static double countCommands(
      Testbed testbed, List<WorkerProcess> fleet, Contender contender, CommandCounter counter)
      throws InterruptedException {
    counter.reset();
    int holds =
        LockSample.takeOnce(fleet, contender, WITH_PAUSES, testbed.scale().lockSampleMillis())
            .holds()
            .count();
    double commands = Testbed.commandsWhenIdle(counter);
    testbed.log("  " + contender + ", " + holds + " acquisitions: " + counter.counts());
    return commands / holds;
  }
}
