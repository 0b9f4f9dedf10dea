/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.testkit.internal.WallClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * An experiment in which a hot key is missing while its source stalls. After the stall, the queries
 * that keep arriving overload the source unless the cache holds them back. The coordinator
 * simulates the source, because all processes share it.
 *
 * @param control whether callers read without Paddock
 */
record Overload(boolean control) implements SteadyTraffic {
  static final int READS_PER_SECOND = 10;
  static final int STALL_SECONDS = 6;
  static final long QUERY_TIMEOUT_MILLIS = 1000;

  /**
   * The interval between a caller's reads. It is longer than the slowest read, so slow reads do not
   * lower the request rate.
   */
  private static final int PERIOD_SECONDS = 5;

  private static final long TICK_MILLIS = 10;
  private static final String TIMELINE_LANE = "source";

  @Override
  public String baseName() {
    return "overload";
  }

  @Override
  public int callers() {
    return READS_PER_SECOND * PERIOD_SECONDS;
  }

  @Override
  public String summary() {
    return control
        ? "the control: cache-aside without Paddock"
        : "Paddock's CacheAside with its defaults";
  }

  @Override
  public Workload workload() {
    return Workload.OVERLOAD;
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return control
        ? "the source stays down after the stall: every query times out"
        : "the source recovers after the stall, and reads succeed from then on";
  }

  @Override
  public Strategy strategy() {
    return control ? Strategy.UNPROTECTED : Strategy.PADDOCK_ASIDE;
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    CacheSpec spec = context.cacheSpec(name());
    context.blockLoads();
    context.startCountingCommands();
    Round round =
        context.readAtFixedRate(strategy(), spec, PERIOD_SECONDS * 1000, DURATION_SECONDS);
    long resumedMicros = round.startAtMicros() + STALL_SECONDS * 1_000_000L;
    long endMicros = round.startAtMicros() + DURATION_SECONDS * 1_000_000L;
    simulateSource(context, spec, round, resumedMicros);
    Round.Result result = round.await();
    List<Load> loads = context.loads(spec);
    return RunResult.of(
        loads,
        result.readResults(),
        0,
        context.commandCount(),
        result.longestStallMillis(),
        evaluate(loads, result.readResults(), resumedMicros, endMicros));
  }

  /** Ends each blocked load when {@link SaturatingSource} says so, until the round is over. */
  private static void simulateSource(
      ExperimentContext context, CacheSpec spec, Round round, long resumedMicros)
      throws InterruptedException {
    SaturatingSource database =
        new SaturatingSource(
            MILLISECONDS.toMicros(LOAD_MILLIS),
            MILLISECONDS.toMicros(QUERY_TIMEOUT_MILLIS),
            resumedMicros);
    Map<Long, Integer> processes = new HashMap<>();
    boolean stalled = true;
    context.awaitLoadStart(spec, 1);
    context.addToTimeline(TIMELINE_LANE, "Paused", "the source stalls");
    while (!round.isOver()) {
      context.journal().throwIfFailedOrTimedOut("answer for each caller");
      MILLISECONDS.sleep(TICK_MILLIS);
      for (Load load : context.loads(spec)) {
        if (processes.putIfAbsent(load.version(), load.process()) == null) {
          database.startQuery(load);
        }
      }
      long now = WallClock.nowMicros();
      if (stalled && now >= resumedMicros) {
        stalled = false;
        context.addToTimeline(TIMELINE_LANE, "Resumed", "the stall is over");
      }
      for (Instruction.EndLoad end : database.advanceTo(now)) {
        context.worker(requireNonNull(processes.get(end.version()))).send(end);
      }
    }
  }

  /** Checks whether the source recovered. A success after the traffic ends does not count. */
  Verdict evaluate(
      List<Load> loads,
      List<WorkerMessage.ReadResult> readResults,
      long resumedMicros,
      long endMicros) {
    OptionalLong recovered =
        readResults.stream()
            .filter(answer -> answer.version() != 0 && answer.answeredMicros() <= endMicros)
            .mapToLong(WorkerMessage.ReadResult::answeredMicros)
            .min();
    long firstValue = recovered.orElse(Long.MAX_VALUE);
    List<WorkerMessage.ReadResult> later =
        readResults.stream().filter(answer -> answer.requestedMicros() >= resumedMicros).toList();
    boolean relapsed =
        later.stream().anyMatch(a -> a.requestedMicros() > firstValue && a.version() == 0);
    String outcome =
        recovered.isEmpty()
            ? "still down " + MICROSECONDS.toSeconds(endMicros - resumedMicros) + " s"
            : "recovered " + MICROSECONDS.toMillis(firstValue - resumedMicros) + " ms";
    return new Verdict(
        control ? recovered.isEmpty() : recovered.isPresent() && !relapsed,
        true,
        outcome
            + " after the stall; "
            + Words.share(later.size() - Statistics.countWithValue(later), later.size(), "read")
            + " after the stall failed; "
            + Words.count(loads.stream().filter(Load::failed).count(), "query", "queries")
            + " timed out in all");
  }
}
