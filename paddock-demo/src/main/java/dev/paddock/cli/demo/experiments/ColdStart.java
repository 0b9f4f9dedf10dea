/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.testkit.internal.WallClock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An experiment in which thousands of different keys miss together, so only a limit on loads can
 * protect the source.
 *
 * @param variant which limit applies, and whether a process is killed
 * @param processes the size of the fleet; null for the size in the settings
 */
public record ColdStart(Variant variant, @Nullable Integer processes) implements Experiment {
  static final String NAME = "cold-start";
  public static final int KEY_COUNT = 4000;
  static final int CALLERS_PER_PROCESS = 50;
  static final long LOAD_MILLIS = 20;
  static final long LEASE_MILLIS = 3000;

  enum Variant {
    CONTROL(
        NAME + "-control",
        "the control: maxConcurrentLoads(" + CacheSpec.LOAD_LIMIT + ") in each process"),
    LIMITED(NAME, "one loadLimit of " + CacheSpec.LOAD_LIMIT + " for all processes"),
    KILLED(
        NAME + "-killed",
        "the first loads hang, and the process with the most permits is killed (SIGKILL)");

    private final String experimentName;
    private final String summary;

    Variant(String experimentName, String summary) {
      this.experimentName = experimentName;
      this.summary = summary;
    }
  }

  public ColdStart withProcesses(int fleetSize) {
    return new ColdStart(variant, fleetSize);
  }

  @Override
  public String name() {
    return variant.experimentName;
  }

  @Override
  public String summary() {
    return variant.summary;
  }

  @Override
  public Workload workload() {
    return Workload.COLD_START;
  }

  @Override
  public Settings effectiveSettings(Settings given) {
    return given.withFixedSizes(
        processes == null ? given.processes() : processes,
        CALLERS_PER_PROCESS,
        LOAD_MILLIS,
        LEASE_MILLIS);
  }

  @Override
  public boolean hasFixedSettings() {
    return true;
  }

  @Override
  public boolean isSelectedBy(List<String> names) {
    return names.contains(NAME) || names.contains(name());
  }

  @Override
  public String expectedOutcome(Settings settings) {
    String limited =
        "at most " + CacheSpec.LOAD_LIMIT + " concurrent loads, and no process starves; target: ";
    return switch (variant) {
      case CONTROL ->
          "more than "
              + CacheSpec.LOAD_LIMIT
              + " concurrent loads, up to "
              + CacheSpec.LOAD_LIMIT * settings.processes();
      case LIMITED -> limited + ColdStartStats.THROUGHPUT_TARGET;
      case KILLED -> limited + ColdStartStats.PERMIT_REUSE_TARGET;
    };
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy());
  }

  private Strategy strategy() {
    return variant == Variant.CONTROL
        ? Strategy.PADDOCK_PROCESS_LIMIT
        : Strategy.PADDOCK_FLEET_LIMIT;
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    Settings settings = context.settings();
    CacheSpec spec = context.cacheSpec(name() + "-" + settings.processes());
    int reads = (KEY_COUNT + settings.totalCallers() - 1) / settings.totalCallers();
    if (variant == Variant.KILLED) {
      context.blockLoads();
    } else {
      context.useNormalLoads();
    }
    context.stopCountingCommands();
    Round round = context.readRepeatedly(strategy(), spec, reads);
    Kill kill = variant == Variant.KILLED ? killBusiestProcess(context, spec, round) : null;
    Round.Result result = round.await();

    List<Load> loads =
        kill == null ? context.loads(spec) : context.loads(spec, kill.diedAtMicros());
    List<Load> ofSurvivors = new ArrayList<>(loads);
    ofSurvivors.removeIf(load -> kill != null && load.process() == kill.process());
    int survivors = settings.processes() - (kill == null ? 0 : 1);
    ColdStartStats stats =
        ColdStartStats.of(variant, ofSurvivors, survivors, kill == null ? null : kill.permits());
    int unanswered =
        survivors * settings.callers() * reads - Statistics.countWithValue(result.readResults());
    return RunResult.of(
            loads,
            result.readResults(),
            Statistics.countLoadedBefore(result.readResults(), round.startAtMicros()),
            null,
            result.longestStallMillis(),
            evaluate(loads, unanswered, stats))
        .with(stats);
  }

  private record Kill(int process, long diedAtMicros, ColdStartStats.Permits permits) {}

  /**
   * Kills the process with the most permits and measures how soon other processes reuse them. All
   * permits are held by blocked loads, so a new load can start only with a killed process's permit.
   */
  private static Kill killBusiestProcess(ExperimentContext context, CacheSpec spec, Round round)
      throws InterruptedException {
    context.awaitLoadStart(spec, CacheSpec.LOAD_LIMIT);
    round.awaitReadsStarted();
    List<Load> hanging = context.loads(spec);
    Map<Integer, Long> byProcess =
        hanging.stream().collect(Collectors.groupingBy(Load::process, Collectors.counting()));
    Map.Entry<Integer, Long> most =
        Collections.max(byProcess.entrySet(), Map.Entry.comparingByValue());
    int victim = most.getKey();
    int permits = most.getValue().intValue();

    long killedMicros = WallClock.nowMicros();
    context.worker(victim).kill();
    long deadMicros = WallClock.nowMicros();
    round.excludeProcess(victim);
    long backMicros = context.awaitLoadStart(spec, CacheSpec.LOAD_LIMIT + permits).beganMicros();
    context.unblockLoads();
    long millis = TimeUnit.MICROSECONDS.toMillis(backMicros - killedMicros);
    return new Kill(victim, deadMicros, new ColdStartStats.Permits(permits, millis));
  }

  /** Checks the load limit, fairness and that every read got a value. Ignores timing targets. */
  Verdict evaluate(List<Load> loads, int unanswered, ColdStartStats stats) {
    int most = Statistics.peakConcurrency(loads);
    boolean met =
        variant == Variant.CONTROL
            ? most > CacheSpec.LOAD_LIMIT
                && Statistics.peakConcurrencyPerProcess(loads) <= CacheSpec.LOAD_LIMIT
            : most <= CacheSpec.LOAD_LIMIT && stats.leastSharePercent() > 0;
    return new Verdict(
        met && unanswered == 0,
        unanswered == 0,
        Words.count(loads.size(), "load")
            + ", at most "
            + most
            + " concurrent; "
            + (unanswered == 0 ? "" : Words.count(unanswered, "read") + " got no value; ")
            + stats.describe());
  }
}
