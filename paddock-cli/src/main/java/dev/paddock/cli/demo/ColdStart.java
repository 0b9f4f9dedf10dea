/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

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
 * Thousands of different keys miss together, so only a limit on loads can protect the source.
 *
 * @param variant which limit applies, and whether a process is killed
 * @param processes the size of the fleet; null for the size in the settings
 */
record ColdStart(Variant variant, @Nullable Integer processes) implements Experiment {
  static final String NAME = "cold-start";
  static final int KEYS = 4000;
  static final int CALLERS = 50;
  static final int LIMIT = 16;
  static final long LOAD_MILLIS = 20;
  static final long LEASE_MILLIS = 3000;

  enum Variant {
    CONTROL(NAME + "-control", "the control: maxConcurrentLoads(" + LIMIT + ") in each process"),
    LIMITED(NAME, "one loadLimit of " + LIMIT + " for all processes"),
    KILLED(
        NAME + "-killed",
        "the first loads hang, and the process with the most permits is killed (SIGKILL)");

    private final String experiment;
    private final String summary;

    Variant(String experiment, String summary) {
      this.experiment = experiment;
      this.summary = summary;
    }
  }

  /** Returns this experiment with a fleet of a fixed size. */
  ColdStart with(int fleetSize) {
    return new ColdStart(variant, fleetSize);
  }

  @Override
  public String name() {
    return variant.experiment;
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
  public Settings sizes(Settings given) {
    return given.withFixedSizes(
        processes == null ? given.processes() : processes, CALLERS, LOAD_MILLIS, LEASE_MILLIS);
  }

  @Override
  public boolean hasFixedSizes() {
    return true;
  }

  @Override
  public boolean isSelectedBy(List<String> names) {
    return names.contains(NAME) || names.contains(name());
  }

  @Override
  public String expected(Settings settings) {
    String limited = "at most " + LIMIT + " concurrent loads, and no process starves; target: ";
    return switch (variant) {
      case CONTROL ->
          "more than " + LIMIT + " concurrent loads, up to " + LIMIT * settings.processes();
      case LIMITED -> limited + ColdStartFigures.THROUGHPUT_TARGET;
      case KILLED -> limited + ColdStartFigures.RETURN_TARGET;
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
  public Finding run(Stage stage) throws InterruptedException {
    Settings settings = stage.settings();
    Cell cell = stage.cell(name() + "-" + settings.processes());
    int reads = (KEYS + settings.allCallers() - 1) / settings.allCallers();
    if (variant == Variant.KILLED) {
      stage.loadsAreHeld();
    } else {
      stage.loadsAreUsual();
    }
    stage.stopCountingCommands();
    Round round = stage.askRepeatedly(strategy(), cell, reads);
    Kill kill = variant == Variant.KILLED ? kill(stage, cell, round) : null;
    Round.Result result = round.await();

    List<Load> loads = kill == null ? stage.loads(cell) : stage.loads(cell, kill.deadMicros());
    List<Load> ofSurvivors = new ArrayList<>(loads);
    ofSurvivors.removeIf(load -> kill != null && load.process() == kill.process());
    int survivors = settings.processes() - (kill == null ? 0 : 1);
    ColdStartFigures figures =
        ColdStartFigures.of(variant, ofSurvivors, survivors, kill == null ? null : kill.permits());
    int unanswered = survivors * settings.callers() * reads - Measures.withValue(result.answers());
    return Finding.of(
            loads,
            result.answers(),
            Measures.loadedBefore(result.answers(), round.startAtMicros()),
            null,
            result.longestStallMillis(),
            judge(loads, unanswered, figures))
        .with(figures);
  }

  private record Kill(int process, long deadMicros, ColdStartFigures.Permits permits) {}

  /**
   * Kills the process with the most permits and measures how soon they are reused. Blocked loads
   * hold every permit, so each new load proves that one was freed.
   */
  private static Kill kill(Stage stage, Cell cell, Round round) throws InterruptedException {
    stage.awaitBegin(cell, LIMIT);
    round.awaitAllAsked();
    List<Load> hanging = stage.loads(cell);
    Map<Integer, Long> byProcess =
        hanging.stream().collect(Collectors.groupingBy(Load::process, Collectors.counting()));
    Map.Entry<Integer, Long> most =
        Collections.max(byProcess.entrySet(), Map.Entry.comparingByValue());
    int victim = most.getKey();
    int permits = most.getValue().intValue();

    long killedMicros = WallClock.micros();
    stage.worker(victim).kill();
    long deadMicros = WallClock.micros();
    round.without(victim);
    long backMicros = stage.awaitBegin(cell, LIMIT + permits).beganMicros();
    stage.letGo();
    long millis = TimeUnit.MICROSECONDS.toMillis(backMicros - killedMicros);
    return new Kill(victim, deadMicros, new ColdStartFigures.Permits(permits, millis));
  }

  /**
   * Checks the conditions that must hold on any machine. A missed timing target does not fail the
   * run.
   */
  Verdict judge(List<Load> loads, int unanswered, ColdStartFigures figures) {
    int most = Measures.mostAtOnce(loads);
    boolean met =
        variant == Variant.CONTROL
            ? most > LIMIT && Measures.mostAtOnceInOneProcess(loads) <= LIMIT
            : most <= LIMIT && figures.leastSharePercent() > 0;
    return new Verdict(
        met && unanswered == 0,
        unanswered == 0,
        loads.size()
            + " loads, at most "
            + most
            + " concurrent; "
            + (unanswered == 0 ? "" : unanswered + " reads got no value; ")
            + figures.describe());
  }
}
