/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.testkit.internal.WallClock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An experiment in which callers compete for a lock that expires before their load ends. It runs
 * with identical settings for each release method; {@code HandWrittenReader.LockOnly} explains the
 * difference.
 */
final class LockContention implements Experiment {
  static final int DURATION_IN_LOAD_TIMES = 15;

  private final String name;
  private final Strategy strategy;
  private final String summary;
  private final Function<Settings, String> expectedOutcome;
  private final BiFunction<List<Load>, Long, Verdict> evaluator;

  LockContention(
      String name,
      Strategy strategy,
      String summary,
      Function<Settings, String> expectedOutcome,
      BiFunction<List<Load>, Long, Verdict> evaluator) {
    this.name = name;
    this.strategy = strategy;
    this.summary = summary;
    this.expectedOutcome = expectedOutcome;
    this.evaluator = evaluator;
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
  public String expectedOutcome(Settings settings) {
    return "lock contention, no cache: " + expectedOutcome.apply(settings);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    CacheSpec spec = context.cacheSpec(name);
    context.useRandomLoadTimes();
    context.startCountingCommands();
    Round round = context.readUntilStopped(strategy, spec);
    WallClock.sleepUntil(
        round.startAtMicros()
            + TimeUnit.MILLISECONDS.toMicros(
                DURATION_IN_LOAD_TIMES * context.settings().loadMillis()));
    round.stop();
    Round.Result result = round.await();
    @Nullable Long commands = context.commandCount();
    List<Load> loads = context.loads(spec);
    return RunResult.of(
        loads,
        result.readResults(),
        0,
        commands,
        result.longestStallMillis(),
        evaluator.apply(loads, context.settings().leaseMillis()));
  }

  @Override
  public Workload workload() {
    return Workload.CONTENTION;
  }
}
