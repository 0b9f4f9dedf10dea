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
import dev.paddock.testkit.internal.WallClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An experiment that kills the key's primary during a load. After the failover, the value is
 * invalidated and every caller reads it again.
 */
final class KilledMaster implements Experiment {
  @Override
  public String name() {
    return "paddock-failover";
  }

  @Override
  public String summary() {
    return "the key's primary is killed mid-load (SIGKILL) and fails over";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "all callers answered; 1 load at a time per process during the outage; at most 2"
        + " loads in total after recovery and an invalidation";
  }

  @Override
  public Set<Topology> topologies() {
    return Set.of(Topology.SENTINEL, Topology.CLUSTER);
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    LocalServers.WithFailover servers = context.serversWithFailover();
    CacheSpec spec = context.cacheSpec(name());
    context.blockLoads();
    context.seedExpired(Strategy.PADDOCK_FRESH, spec);
    context.startCountingCommands();
    Round round = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    context.awaitLoadStart(spec, 1);
    round.awaitReadsStarted();
    try {
      String killed = servers.killMaster(context.valueKey(spec));
      context.addToTimeline(ExperimentContext.SERVERS_LANE, "Killed", "master " + killed);
      servers.awaitFailover();
      context.addToTimeline(ExperimentContext.SERVERS_LANE, "Promoted", "a replica was promoted");
      long replacedMicros = WallClock.nowMicros();
      context.awaitReconnect(spec);
      long awayMillis = TimeUnit.MICROSECONDS.toMillis(WallClock.nowMicros() - replacedMicros);
      context.unblockLoads();
      Round.Result during = round.await();
      List<Load> loads = context.loads(spec);
      context.useNormalLoads();
      context.invalidate(0, Strategy.PADDOCK_FRESH, spec);
      Round.Result after = context.readOnce(Strategy.PADDOCK_FRESH, spec).await();
      @Nullable Long commands = context.commandCountAfterKill(killed);
      List<Load> all = context.loads(spec);
      List<WorkerMessage.ReadResult> readResults = new ArrayList<>(during.readResults());
      readResults.addAll(after.readResults());
      int outdated = Statistics.countOutdated(readResults, context.invalidations(spec));
      return RunResult.of(
          all,
          readResults,
          outdated,
          commands,
          after.longestStallMillis(),
          Verdicts.paddockFailover(
              context.settings().totalCallers(),
              loads,
              during.readResults(),
              all.size() - loads.size(),
              after.readResults(),
              outdated,
              awayMillis));
    } finally {
      context.restartKilledServers(servers);
    }
  }
}
