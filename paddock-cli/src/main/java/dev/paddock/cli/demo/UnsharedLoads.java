/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.testkit.internal.WallClock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An experiment in which callers compete for a lock that expires before their load ends. It runs
 * with identical settings for each release method; {@link CacheAside.Lock} explains the difference.
 */
final class UnsharedLoads implements Experiment {
  /** The duration of the experiment, as a multiple of the load time. */
  static final int LOADS_LONG = 15;

  private final String name;
  private final Strategy strategy;
  private final String summary;
  private final Function<Settings, String> expected;
  private final BiFunction<List<Load>, Long, Verdict> judge;

  UnsharedLoads(
      String name,
      Strategy strategy,
      String summary,
      Function<Settings, String> expected,
      BiFunction<List<Load>, Long, Verdict> judge) {
    this.name = name;
    this.strategy = strategy;
    this.summary = summary;
    this.expected = expected;
    this.judge = judge;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String summary() {
    return summary;
  }

  @Override
  public String expected(Settings settings) {
    return "lock contention, no cache: " + expected.apply(settings);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy);
  }

  @Override
  public Finding run(Stage stage) throws InterruptedException {
    Cell cell = stage.cell(name);
    stage.loadsAreUneven();
    stage.countCommands();
    Round round = stage.askAgain(strategy, cell);
    WallClock.sleepUntil(
        round.startAtMicros()
            + TimeUnit.MILLISECONDS.toMicros(LOADS_LONG * stage.settings().loadMillis()));
    round.stop();
    Round.Result result = round.await();
    @Nullable Long commands = stage.commands();
    List<Load> loads = stage.loads(cell);
    return Finding.of(
        loads,
        result.answers(),
        0,
        commands,
        result.longestStallMillis(),
        judge.apply(loads, stage.settings().leaseMillis()));
  }

  @Override
  public Workload workload() {
    return Workload.CONTENTION;
  }
}
