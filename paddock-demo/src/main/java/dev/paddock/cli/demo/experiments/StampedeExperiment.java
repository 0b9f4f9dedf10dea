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
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The basic stampede experiment: a value expires, and every caller reads it once at the same
 * moment.
 */
public final class StampedeExperiment implements Experiment {
  public interface Evaluator {
    Verdict evaluate(Settings settings, List<Load> loads, int staleAnswers, Round.Result result);
  }

  private final String name;
  private final Strategy strategy;
  private final String summary;
  private final Function<Settings, String> expectedOutcome;
  private final Evaluator evaluator;

  public StampedeExperiment(
      String name,
      Strategy strategy,
      String summary,
      Function<Settings, String> expectedOutcome,
      Evaluator evaluator) {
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
    return expectedOutcome.apply(settings);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    boolean stale = strategy == Strategy.PADDOCK_STALE;
    CacheSpec spec = context.cacheSpec(name, stale ? CacheSpec.TIME_TO_LIVE_MILLIS : 0, 0);
    if (strategy == Strategy.RECIPE) {
      spec = new CacheSpec(spec.name(), CacheSpec.LONG_LOCK_MILLIS, 0, 0);
    }
    context.useNormalLoads();
    context.seedExpired(strategy, spec);
    context.startCountingCommands();
    Round round = context.readOnce(strategy, spec);
    Round.Result result = round.await();
    if (stale) {
      // Wait for the background refresh so that it is counted, since no caller waits for it.
      context.awaitFills(spec, 1);
    }
    @Nullable Long commands = context.commandCount();
    List<Load> loads = context.loads(spec);
    int staleAnswers = Statistics.countLoadedBefore(result.readResults(), round.startAtMicros());
    return RunResult.of(
        loads,
        result.readResults(),
        staleAnswers,
        commands,
        strategy.isPaddock()
            ? result.longestStallMillis()
            : Math.max(
                result.longestStallMillis(),
                Statistics.latenessMillis(result.readResults(), round.startAtMicros())),
        evaluator.evaluate(context.settings(), loads, staleAnswers, result));
  }

  @Override
  public Workload workload() {
    return Workload.STAMPEDE;
  }
}
