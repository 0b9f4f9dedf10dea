/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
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

/** An experiment that kills the loading process while the others wait for its value. */
final class KilledHolder implements Experiment {
  @Override
  public String name() {
    return "paddock-killed";
  }

  @Override
  public String summary() {
    return "the loading process is killed mid-load (SIGKILL)";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "2 loads; all survivors answered within "
        + Verdicts.maxWaitAfterKillMillis(settings)
        + " ms, which allows for the lease, a load and polling";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    Settings settings = context.settings();
    CacheSpec spec = context.cacheSpec(name());
    context.blockLoads();
    context.seedExpired(Strategy.PADDOCK_FRESH, spec);
    context.startCountingCommands();
    Round round = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    int holder = context.awaitLoadStart(spec, 1).process();
    round.awaitReadsStarted();
    long killedMicros = WallClock.nowMicros();
    context.worker(holder).kill();
    round.excludeProcess(holder);
    context.unblockLoads();
    Round.Result result = round.await();
    @Nullable Long commands = context.commandCount();
    List<Load> loads = context.loads(spec, killedMicros);
    long lastMicros =
        result.readResults().stream()
            .mapToLong(WorkerMessage.ReadResult::answeredMicros)
            .max()
            .orElse(killedMicros);
    return RunResult.of(
        loads,
        result.readResults(),
        Statistics.countLoadedBefore(result.readResults(), round.startAtMicros()),
        commands,
        result.longestStallMillis(),
        Verdicts.paddockKilledHolder(
            settings.totalCallers() - settings.callers(),
            loads,
            result.readResults(),
            TimeUnit.MICROSECONDS.toMillis(lastMicros - killedMicros),
            Verdicts.maxWaitAfterKillMillis(settings)));
  }
}
