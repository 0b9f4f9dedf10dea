/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The basic stampede experiment: a value expires, and every caller reads it once at the same
 * moment.
 */
final class OneQuestion implements Experiment {
  /** Decides whether a run had the expected outcome. */
  interface Judge {
    Verdict judge(Settings settings, List<Load> loads, int staleAnswers, Round.Result result);
  }

  private final String name;
  private final Strategy strategy;
  private final String summary;
  private final Function<Settings, String> expected;
  private final Judge judge;

  OneQuestion(
      String name,
      Strategy strategy,
      String summary,
      Function<Settings, String> expected,
      Judge judge) {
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
    return expected.apply(settings);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy);
  }

  @Override
  public Finding run(Stage stage) throws InterruptedException {
    boolean stale = strategy == Strategy.PADDOCK_STALE;
    Cell cell = stage.cell(name, stale ? Cell.TIME_TO_LIVE_MILLIS : 0, 0);
    if (strategy == Strategy.RECIPE) {
      cell = new Cell(cell.name(), CacheAside.Recipe.LONG_LOCK_MILLIS, 0, 0);
    }
    stage.loadsAreUsual();
    stage.seedExpired(strategy, cell);
    stage.countCommands();
    Round round = stage.askOnce(strategy, cell);
    Round.Result result = round.await();
    if (stale) {
      // No caller waits for the background refresh, but it must be counted.
      stage.awaitFills(cell, 1);
    }
    @Nullable Long commands = stage.commands();
    List<Load> loads = stage.loads(cell);
    int staleAnswers = Measures.loadedBefore(result.answers(), round.startAtMicros());
    return Finding.of(
        loads,
        result.answers(),
        staleAnswers,
        commands,
        strategy.isPaddock()
            ? result.longestStallMillis()
            : Math.max(
                result.longestStallMillis(),
                Measures.latenessMillis(result.answers(), round.startAtMicros())),
        judge.judge(stage.settings(), loads, staleAnswers, result));
  }

  @Override
  public Workload workload() {
    return Workload.HERD;
  }
}
