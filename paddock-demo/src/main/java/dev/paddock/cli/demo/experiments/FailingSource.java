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
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An experiment in which loads fail for a while, first with an empty cache and then with a stale
 * value.
 */
final class FailingSource implements Experiment {
  private static final long COOL_DOWN_MILLIS = 500;
  private static final int FAILED_LOADS = 3;

  @Override
  public String name() {
    return "paddock-failing";
  }

  @Override
  public String summary() {
    return "the source fails for a while";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "every caller gets the stale value or a clear error; one load per failure backoff of "
        + COOL_DOWN_MILLIS
        + " ms; fresh values after recovery";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH, Strategy.PADDOCK_STALE);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    Settings settings = context.settings();
    context.startCountingCommands();

    CacheSpec cold = context.cacheSpec(name() + "-cold", 0, COOL_DOWN_MILLIS);
    context.failLoads();
    Round.Result failed = context.readOnce(Strategy.PADDOCK_FRESH, cold).await();
    context.useNormalLoads();
    awaitCoolDown();
    Round.Result healed = context.readOnce(Strategy.PADDOCK_FRESH, cold).await();

    CacheSpec warm =
        context.cacheSpec(name() + "-stale", CacheSpec.TIME_TO_LIVE_MILLIS, COOL_DOWN_MILLIS);
    context.failLoads();
    long staleVersion = context.seedExpired(Strategy.PADDOCK_STALE, warm);
    List<WorkerMessage.ReadResult> meanwhile = new ArrayList<>();
    long stall = Math.max(failed.longestStallMillis(), healed.longestStallMillis());
    do {
      Round.Result result = context.readOnce(Strategy.PADDOCK_STALE, warm).await();
      meanwhile.addAll(result.readResults());
      stall = Math.max(stall, result.longestStallMillis());
    } while (context.loads(warm).size() < FAILED_LOADS);
    context.awaitLoadEnd(warm, context.loads(warm).get(FAILED_LOADS - 1).version());
    context.blockLoads();
    awaitCoolDown();
    // Trigger the refresh, and hold it back until each of these reads has got the stale value.
    Round.Result held = context.readOnce(Strategy.PADDOCK_STALE, warm).await();
    meanwhile.addAll(held.readResults());
    context.unblockLoads();
    context.awaitFills(warm, 1);
    Round.Result fresh = context.readOnce(Strategy.PADDOCK_STALE, warm).await();
    stall = Math.max(stall, Math.max(held.longestStallMillis(), fresh.longestStallMillis()));
    @Nullable Long commands = context.commandCount();

    List<List<Load>> loads = List.of(context.loads(cold), context.loads(warm));
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(failed.readResults());
    readResults.addAll(healed.readResults());
    readResults.addAll(meanwhile);
    readResults.addAll(fresh.readResults());
    int stale = (int) meanwhile.stream().filter(answer -> answer.version() == staleVersion).count();
    int recovered =
        Statistics.countWithValue(healed.readResults())
            + (int)
                fresh.readResults().stream()
                    .filter(a -> a.version() != 0 && a.version() != staleVersion)
                    .count();
    return RunResult.of(
        loads.stream().flatMap(List::stream).toList(),
        readResults,
        stale,
        commands,
        stall,
        Verdicts.paddockFailingSource(
            settings.totalCallers(),
            failed.readResults(),
            meanwhile.size(),
            stale,
            Statistics.countWithValue(meanwhile) - stale,
            recovered,
            loads,
            lostLeases(healed) + lostLeases(fresh),
            COOL_DOWN_MILLIS));
  }

  /** Returns how many leases the round's cache has lost so far, in this and earlier rounds. */
  private static long lostLeases(Round.Result round) {
    return round.eventCounts().getOrDefault("LeaseLost", 0L);
  }

  /** Waits out the failure backoff, with a margin because the backoff may not have begun yet. */
  private static void awaitCoolDown() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(2 * COOL_DOWN_MILLIS);
  }
}
