/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An experiment that invalidates a key while it is being loaded. For comparison, it then does the
 * same to a hand-written cache-aside, using DEL.
 */
final class InvalidatedInMidLoad implements Experiment {
  @Override
  public String name() {
    return "paddock-invalidated";
  }

  @Override
  public String summary() {
    return "invalidated in mid-load (and, for comparison, cache-aside with DEL)";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "no old value after the invalidation: the old result is rejected, and at most 2 loads"
        + " follow; the hand-written cache serves the old value";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH, Strategy.IN_PROCESS);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    CacheSpec spec = context.cacheSpec(name());
    context.blockLoads();
    context.seedExpired(Strategy.PADDOCK_FRESH, spec);
    context.startCountingCommands();
    Round before = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    Load old = context.awaitLoadStart(spec, 1);
    before.awaitReadsStarted();
    int other = (old.process() + 1) % context.settings().processes();
    context.invalidate(other, Strategy.PADDOCK_FRESH, spec);
    Round during = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    during.awaitReadsStarted();
    context.unblockLoads(old.version());
    context.awaitLoadStart(spec, 2);
    context.unblockLoads();
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(before.await().readResults());
    Round.Result result = during.await();
    readResults.addAll(result.readResults());
    List<String> fills = context.awaitFills(spec, context.loads(spec).size());
    Round.Result after = context.readOnce(Strategy.PADDOCK_FRESH, spec).await();
    readResults.addAll(after.readResults());
    @Nullable Long commands = context.commandCount();
    List<Load> loads = context.loads(spec);
    int outdated = Statistics.countOutdated(readResults, context.invalidations(spec));

    CacheSpec recipe = context.cacheSpec(name() + "-recipe");
    List<WorkerMessage.ReadResult> recipeAnswers = runRecipe(context, recipe);
    List<Load> recipeLoads = context.loads(recipe);
    HandWrittenFigures handWritten =
        new HandWrittenFigures(
            recipeLoads.size(),
            Statistics.peakConcurrency(recipeLoads),
            Statistics.countOutdated(recipeAnswers, context.invalidations(recipe)),
            WaitPercentiles.of(recipeAnswers, recipeLoads),
            context.commandCount());
    return RunResult.of(
            loads,
            readResults,
            outdated,
            commands,
            Math.max(result.longestStallMillis(), after.longestStallMillis()),
            Verdicts.paddockInvalidated(
                outdated,
                readResults.size(),
                handWritten.staleAnswers(),
                recipeAnswers.size(),
                fills))
        .with(handWritten);
  }

  private static List<WorkerMessage.ReadResult> runRecipe(ExperimentContext context, CacheSpec spec)
      throws InterruptedException {
    context.blockLoads();
    context.startCountingCommands();
    context.addToTimeline("", "HandWrittenBegan", null);
    Round before = context.readOnce(Strategy.IN_PROCESS, spec);
    context.awaitLoadStart(spec, context.settings().processes());
    context.invalidate(0, Strategy.IN_PROCESS, spec);
    context.unblockLoads();
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(before.await().readResults());
    readResults.addAll(context.readOnce(Strategy.IN_PROCESS, spec).await().readResults());
    return readResults;
  }
}
