/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.testkit.internal.WallClock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An experiment in which every load is invalidated before it can finish. */
final class RepeatedInvalidation implements Experiment {
  private static final int DURATION_IN_LOAD_TIMES = 10;

  @Override
  public String name() {
    return "paddock-churn";
  }

  @Override
  public String summary() {
    return "repeated invalidations, faster than loads complete";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "no caller gets a value loaded before an earlier invalidation; nothing is stored";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    Settings settings = context.settings();
    CacheSpec spec = context.cacheSpec(name());
    context.runLoadsUntilInvalidated();
    context.startCountingCommands();
    Round round = context.readUntilStopped(Strategy.PADDOCK_FRESH, spec);
    round.awaitReadsStarted();
    long stopMicros =
        round.startAtMicros()
            + TimeUnit.MILLISECONDS.toMicros(DURATION_IN_LOAD_TIMES * settings.loadMillis());
    boolean stopped = false;
    int process = 0;
    while (!round.isOver()) {
      context.announceInvalidation(context.invalidate(process, Strategy.PADDOCK_FRESH, spec));
      process = (process + 1) % settings.processes();
      WallClock.sleepUntil(
          WallClock.nowMicros() + TimeUnit.MILLISECONDS.toMicros(settings.loadMillis()) / 4);
      if (!stopped && WallClock.nowMicros() > stopMicros) {
        round.stop();
        stopped = true;
      }
    }
    Round.Result result = round.await();
    @Nullable Long commands = context.commandCount();
    List<WorkerMessage.ReadResult> readResults = result.readResults();
    List<WorkerMessage.Invalidated> invalidations = context.invalidations(spec);
    int outdated = Statistics.countOutdated(readResults, invalidations);
    int valued = Statistics.countWithValue(readResults);
    long stored =
        context.fillOutcomes(spec).stream().filter(outcome -> outcome.startsWith("STORED")).count();
    return RunResult.of(
        context.loads(spec),
        readResults,
        outdated,
        commands,
        result.longestStallMillis(),
        Verdicts.paddockRepeatedInvalidation(
            outdated,
            valued,
            readResults.size() - valued,
            invalidations.size(),
            stored,
            context.storedVersion(0, spec) != 0));
  }
}
