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
import dev.paddock.cli.demo.redis.LocalServers;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An experiment that migrates the key's cluster slot during a load, with reads before and after.
 */
final class SlotMigration implements Experiment {
  private static final int ROUNDS = 2;

  @Override
  public String name() {
    return "paddock-migrated";
  }

  @Override
  public String summary() {
    return "the key's slot moves to another master in mid-load";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "1 load for all callers before and after the migration; stored at the new master";
  }

  @Override
  public Set<Topology> topologies() {
    return Set.of(Topology.CLUSTER);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    Settings settings = context.settings();
    LocalServers.WithSlots servers = context.serversWithSlots();
    CacheSpec spec = context.cacheSpec(name());
    context.blockLoads();
    context.seedExpired(Strategy.PADDOCK_FRESH, spec);
    context.startCountingCommands();
    Round before = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    Load load = context.awaitLoadStart(spec, 1);
    before.awaitReadsStarted();
    context.addToTimeline(ExperimentContext.SERVERS_LANE, "SlotMoves", null);
    long moveMillis = servers.moveSlot(context.valueKey(spec));
    context.addToTimeline(
        ExperimentContext.SERVERS_LANE, "SlotMoved", "the migration lasted " + moveMillis + " ms");
    Round after = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    after.awaitReadsStarted();
    context.unblockLoads();
    Round.Result first = before.await();
    Round.Result second = after.await();
    context.awaitFills(spec, 1);
    @Nullable Long commands = context.commandCount();
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(first.readResults());
    readResults.addAll(second.readResults());
    List<Load> loads = context.loads(spec);
    int other = (load.process() + 1) % settings.processes();
    boolean stored = context.storedVersion(other, spec) == loads.get(loads.size() - 1).version();
    // Count the migration as a stall (time without Redis), because the lease cannot be renewed
    // while the lease key and the value key are on different masters.
    long stallMillis =
        Math.max(moveMillis, Math.max(first.longestStallMillis(), second.longestStallMillis()));
    return RunResult.of(
        loads,
        readResults,
        Statistics.countLoadedBefore(readResults, before.startAtMicros()),
        commands,
        stallMillis,
        Verdicts.paddockSlotMigration(
            ROUNDS * settings.totalCallers(),
            loads.size(),
            readResults,
            stored,
            servers.isMigrated(context.valueKey(spec))));
  }
}
