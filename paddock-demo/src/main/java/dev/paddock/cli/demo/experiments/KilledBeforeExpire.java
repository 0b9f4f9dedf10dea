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
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An experiment that kills a lock's holder between its SETNX and its EXPIRE. */
final class KilledBeforeExpire implements Experiment {
  private static long timeoutMillis(Settings settings) {
    return 1000 + 2 * settings.loadMillis();
  }

  @Override
  public String name() {
    return "setnx-then-expire";
  }

  @Override
  public String summary() {
    return "lock by SETNX, then EXPIRE; the holder is killed between the two";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "locked forever: no TTL, no caller gets a value within "
        + timeoutMillis(settings)
        + " ms";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.SETNX_THEN_EXPIRE);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    CacheSpec spec = context.cacheSpec(name());
    Settings settings = context.settings();
    context.useNormalLoads();
    context.seedExpired(Strategy.SETNX_THEN_EXPIRE, spec);
    context.startCountingCommands();
    Round round =
        context.readWithTimeout(Strategy.SETNX_THEN_EXPIRE, spec, timeoutMillis(settings));
    int holder =
        context.awaitFirstSender("holder of the lock", WorkerMessage.LockedWithoutTtl.class);
    round.awaitReadsStarted();
    context.worker(holder).kill();
    round.excludeProcess(holder);
    Round.Result result = round.await();
    @Nullable Long commands = context.commandCount();
    List<Load> loads = context.loads(spec);
    return RunResult.of(
        loads,
        result.readResults(),
        0,
        commands,
        result.longestStallMillis(),
        Verdicts.setnxThenExpire(
            context.redis().pttl(context.lockKey(spec)),
            Statistics.countWithValue(result.readResults()),
            result.readResults().size(),
            timeoutMillis(settings)));
  }
}
