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
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A user-defined experiment that combines any read strategy with one fault.
 *
 * <p>All caching strategies are judged by the same rules: one load plus any that the fault makes
 * necessary, an answer for every surviving caller, and no invalidated values. Some hand-written
 * recipes fail because they were not designed to guarantee all of this. A fault may cost a second
 * load, and a failover one more load for each process.
 */
public record CustomExperiment(Strategy strategy, Fault fault) implements Experiment {
  public static final String NAME = "free";

  /** Enough time for a waiter to notice that a lease has expired. */
  private static final long EXPIRY_DETECTION_MILLIS = 300;

  private static final Duration CLOCK_OFFSET = Duration.ofSeconds(20);
  private static final String TIMEOUT_EXCEPTION = "dev.paddock.FillTimeoutException";

  /** The fault to inject during the first load. */
  public enum Fault {
    NONE,
    /** Kills the loading process. */
    KILL,
    /** Pauses the loading process for more than two lease durations. */
    PAUSE,
    /** Invalidates the key from another process. */
    INVALIDATE,
    /** Kills the key's primary and waits for a replica to be promoted. */
    FAILOVER,
    /** Moves the server's clock forward, and later back. */
    CLOCK_JUMP;

    public String option() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    Set<Topology> topologies() {
      return switch (this) {
        case FAILOVER -> EnumSet.of(Topology.SENTINEL, Topology.CLUSTER);
        case CLOCK_JUMP -> EnumSet.of(Topology.STANDALONE);
        case NONE, KILL, PAUSE, INVALIDATE -> EnumSet.allOf(Topology.class);
      };
    }
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String summary() {
    return "a custom run";
  }

  @Override
  public boolean usesConnectionLimit() {
    return !isLockOnly();
  }

  private boolean isLockOnly() {
    return strategy == Strategy.PLAIN_DEL || strategy == Strategy.TOKEN_RELEASE;
  }

  private int loadsAllowed(Settings settings) {
    return switch (fault) {
      case NONE -> 1;
      case FAILOVER -> settings.processes() + 1;
      case KILL, PAUSE, CLOCK_JUMP -> 2;
      // Callers that arrive during the first load after an invalidation share a second one.
      case INVALIDATE -> 3;
    };
  }

  @Override
  public String expectedOutcome(Settings settings) {
    int loads = loadsAllowed(settings);
    return isLockOnly()
        ? "lock contention, no cache: 1 load at a time"
        : Words.count(loads, "load", "loads at most")
            + " for all callers; every read answered; no outdated value";
  }

  @Override
  public Set<Topology> topologies() {
    return fault.topologies();
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(strategy);
  }

  @Override
  public RunResult run(ExperimentContext context) throws IOException, InterruptedException {
    boolean stale = strategy == Strategy.PADDOCK_STALE;
    CacheSpec spec = context.cacheSpec(NAME, stale ? CacheSpec.TIME_TO_LIVE_MILLIS : 0, 0);
    if (fault != Fault.NONE) {
      context.blockLoads();
    } else if (isLockOnly()) {
      context.useRandomLoadTimes();
    } else {
      context.useNormalLoads();
    }
    context.seedExpired(strategy, spec);
    context.startCountingCommands();
    Round round =
        isLockOnly() ? context.readUntilStopped(strategy, spec) : context.readOnce(strategy, spec);
    FaultEffects effects = injectFault(context, spec, round);
    try {
      return finishAndEvaluate(context, spec, round, effects);
    } finally {
      if (fault == Fault.FAILOVER) {
        context.restartKilledServers(context.serversWithFailover());
      }
    }
  }

  private FaultEffects injectFault(ExperimentContext context, CacheSpec spec, Round round)
      throws IOException, InterruptedException {
    if (fault == Fault.NONE) {
      return FaultEffects.NONE;
    }
    int holder = context.awaitLoadStart(spec, 1).process();
    round.awaitReadsStarted();
    Settings settings = context.settings();
    long pastLeaseMillis = 2 * settings.leaseMillis() + EXPIRY_DETECTION_MILLIS;
    FaultEffects effects = FaultEffects.NONE;
    switch (fault) {
      case KILL -> {
        if (strategy == Strategy.PADDOCK_STALE) {
          // Nobody waits for the load, so the holder's callers get their answers and count too.
          round.await();
        } else {
          round.excludeProcess(holder);
        }
        effects = new FaultEffects(settings.callers(), WallClock.nowMicros(), null);
        context.worker(holder).kill();
        context.unblockLoads();
      }
      case PAUSE -> {
        context.worker(holder).pause();
        sleep(pastLeaseMillis);
        context.unblockLoads();
        context.worker(holder).resume();
      }
      case INVALIDATE -> {
        context.invalidate((holder + 1) % settings.processes(), strategy, spec);
        context.unblockLoads();
      }
      case FAILOVER -> {
        LocalServers.WithFailover servers = context.serversWithFailover();
        String killed = servers.killMaster(context.valueKey(spec));
        context.addToTimeline(ExperimentContext.SERVERS_LANE, "Killed", "master " + killed);
        servers.awaitFailover();
        context.addToTimeline(ExperimentContext.SERVERS_LANE, "Promoted", "a replica was promoted");
        context.awaitReconnect(spec);
        context.unblockLoads();
        effects = new FaultEffects(0, 0, killed);
      }
      case CLOCK_JUMP -> jumpClock(context, pastLeaseMillis);
      case NONE -> throw new IllegalStateException("handled above");
    }
    return effects;
  }

  private static void jumpClock(ExperimentContext context, long pastLeaseMillis)
      throws InterruptedException {
    LocalServers.WithClock server = context.serverWithClock();
    server.setClock(CLOCK_OFFSET);
    try {
      context.addToTimeline(
          ExperimentContext.SERVERS_LANE, "ClockJumped", describeClockOffset(context));
      sleep(pastLeaseMillis);
      context.unblockLoads();
    } finally {
      server.setClock(Duration.ZERO);
      context.addToTimeline(
          ExperimentContext.SERVERS_LANE, "ClockJumped", describeClockOffset(context));
    }
  }

  /** Describes the offset of the server's TIME, which shows whether its clock really jumped. */
  private static String describeClockOffset(ExperimentContext context) {
    long seconds = Long.parseLong(context.redis().time().get(0));
    return "now " + (seconds - TimeUnit.MICROSECONDS.toSeconds(WallClock.nowMicros())) + " s ahead";
  }

  private static void sleep(long millis) throws InterruptedException {
    WallClock.sleepUntil(WallClock.nowMicros() + TimeUnit.MILLISECONDS.toMicros(millis));
  }

  private RunResult finishAndEvaluate(
      ExperimentContext context, CacheSpec spec, Round round, FaultEffects effects)
      throws InterruptedException {
    Settings settings = context.settings();
    if (isLockOnly()) {
      sleep(LockContention.DURATION_IN_LOAD_TIMES * settings.loadMillis());
      round.stop();
    }
    Round.Result result = round.await();
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(result.readResults());
    if (strategy == Strategy.PADDOCK_STALE && fault == Fault.KILL) {
      // Wait for the killed holder's lease to expire, since no caller can refresh until then.
      sleep(settings.leaseMillis() + EXPIRY_DETECTION_MILLIS);
    }
    if (!isLockOnly() && (fault == Fault.INVALIDATE || fault == Fault.KILL)) {
      context.useNormalLoads();
      readResults.addAll(readOnSurvivors(context, spec, effects).readResults());
    }
    if (strategy == Strategy.PADDOCK_STALE) {
      context.awaitFills(spec, 1);
    }
    @Nullable Long commands =
        effects.deadServer() == null
            ? context.commandCount()
            : context.commandCountAfterKill(effects.deadServer());
    List<Load> loads =
        effects.killedAtMicros() == 0
            ? context.loads(spec)
            : context.loads(spec, effects.killedAtMicros());
    int outdated = Statistics.countOutdated(readResults, context.invalidations(spec));
    int stale =
        Statistics.countStale(readResults, round.startAtMicros(), context.invalidations(spec));
    return RunResult.of(
        loads,
        readResults,
        isLockOnly() ? 0 : stale,
        commands,
        // Report stalls only for Paddock. The demo retries a run that failed during a stall, but a
        // stall does not excuse the failure of a hand-written recipe.
        strategy.isPaddock() ? result.longestStallMillis() : 0,
        isLockOnly()
            ? Verdicts.customLock(loads)
            : Verdicts.customExperiment(
                loads.size(), loadsAllowed(settings), readResults, TIMEOUT_EXCEPTION, outdated));
  }

  private Round.Result readOnSurvivors(
      ExperimentContext context, CacheSpec spec, FaultEffects effects) throws InterruptedException {
    Round again = context.readOnce(strategy, spec);
    if (effects.lostCallers() > 0) {
      for (int i = 0; i < context.settings().processes(); i++) {
        if (!context.worker(i).isAlive()) {
          again.excludeProcess(i);
        }
      }
    }
    return again.await();
  }

  /**
   * The effects of the injected fault.
   *
   * @param lostCallers the number of callers in the killed process
   * @param killedAtMicros when that process was killed, or 0 if none was
   * @param deadServer the address of the killed server, or null
   */
  private record FaultEffects(int lostCallers, long killedAtMicros, @Nullable String deadServer) {
    static final FaultEffects NONE = new FaultEffects(0, 0, null);
  }
}
