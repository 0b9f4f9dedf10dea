/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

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
 * <p>Every strategy must meet the same ideal: one load plus any that the fault makes necessary, an
 * answer for every surviving caller, and no invalidated values. Some hand-written recipes fail
 * because they never promised that much.
 */
record FreeRun(Strategy strategy, Fault fault) implements Experiment {
  static final String NAME = "free";

  /** Enough time for a waiter to notice that a lease has expired. */
  private static final long NOTICE_MILLIS = 300;

  private static final Duration JUMP = Duration.ofSeconds(20);
  private static final String TIMED_OUT = "dev.paddock.FillTimeoutException";

  /** The fault to inject during the first load. */
  enum Fault {
    NONE,
    /** Kills the loading process. */
    KILL,
    /** Pauses the loading process for more than two lease durations. */
    PAUSE,
    /** The value is invalidated by another process. */
    INVALIDATE,
    /** Kills the key's primary and waits for a replica to be promoted. */
    FAILOVER,
    /** Moves the server's clock forward, and later back. */
    CLOCK_JUMP;

    String option() {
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
  public boolean limitsSource() {
    return !isLock();
  }

  private boolean isLock() {
    return strategy == Strategy.PLAIN_DEL || strategy == Strategy.TOKEN_RELEASE;
  }

  private int loadsAllowed(Settings settings) {
    return switch (fault) {
      case NONE -> 1;
      case FAILOVER -> settings.processes() + 1;
      case KILL, PAUSE, INVALIDATE, CLOCK_JUMP -> 2;
    };
  }

  @Override
  public String expected(Settings settings) {
    int loads = loadsAllowed(settings);
    return isLock()
        ? "lock contention, no cache: 1 load at a time"
        : (loads == 1 ? "1 load" : loads + " loads at most")
            + " for all callers; each answered"
            + (strategy == Strategy.PADDOCK_IMPATIENT ? ", or given a retry time" : "")
            + "; none too old";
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
  public Finding run(Stage stage) throws IOException, InterruptedException {
    boolean stale = strategy == Strategy.PADDOCK_STALE;
    Cell cell = stage.cell(NAME, stale ? Cell.TIME_TO_LIVE_MILLIS : 0, 0);
    if (fault != Fault.NONE) {
      stage.loadsAreHeld();
    } else if (isLock()) {
      stage.loadsAreUneven();
    } else {
      stage.loadsAreUsual();
    }
    stage.seedExpired(strategy, cell);
    stage.countCommands();
    Round round = isLock() ? stage.askAgain(strategy, cell) : stage.askOnce(strategy, cell);
    Harm harm = harm(stage, cell, round);
    try {
      return finish(stage, cell, round, harm);
    } finally {
      if (fault == Fault.FAILOVER) {
        stage.restore(stage.serversWithStandIns());
      }
    }
  }

  private Harm harm(Stage stage, Cell cell, Round round) throws IOException, InterruptedException {
    if (fault == Fault.NONE) {
      return Harm.NONE;
    }
    int holder = stage.awaitBegin(cell, 1).process();
    round.awaitAllAsked();
    Settings settings = stage.settings();
    long pastLeaseMillis = 2 * settings.leaseMillis() + NOTICE_MILLIS;
    Harm harm = Harm.NONE;
    switch (fault) {
      case KILL -> {
        harm = new Harm(settings.callers(), WallClock.micros(), null);
        stage.worker(holder).kill();
        round.without(holder);
        stage.letGo();
      }
      case PAUSE -> {
        stage.worker(holder).pause();
        pause(pastLeaseMillis);
        stage.letGo();
        stage.worker(holder).resume();
      }
      case INVALIDATE -> {
        stage.invalidate((holder + 1) % settings.processes(), strategy, cell);
        stage.letGo();
      }
      case FAILOVER -> {
        OwnServers.WithStandIns servers = stage.serversWithStandIns();
        String killed = servers.killMaster(stage.valueKey(cell));
        stage.mark(Stage.SERVERS, "Killed", "master " + killed);
        servers.awaitStandIn();
        stage.mark(Stage.SERVERS, "Promoted", "a replica was promoted");
        stage.awaitContact(cell);
        stage.letGo();
        harm = new Harm(0, 0, killed);
      }
      case CLOCK_JUMP -> jump(stage, pastLeaseMillis);
      case NONE -> throw new IllegalStateException("handled above");
    }
    return harm;
  }

  private static void jump(Stage stage, long pastLeaseMillis) throws InterruptedException {
    OwnServers.WithClock server = stage.serverWithClock();
    server.setClock(JUMP);
    try {
      stage.mark(Stage.SERVERS, "ClockJumped", ahead(stage));
      pause(pastLeaseMillis);
      stage.letGo();
    } finally {
      server.setClock(Duration.ZERO);
      stage.mark(Stage.SERVERS, "ClockJumped", ahead(stage));
    }
  }

  /**
   * Describes the clock offset that the server itself reports, so that a failed jump is visible.
   */
  private static String ahead(Stage stage) {
    long seconds = Long.parseLong(stage.redis().time().get(0));
    return "now " + (seconds - TimeUnit.MICROSECONDS.toSeconds(WallClock.micros())) + " s ahead";
  }

  private static void pause(long millis) throws InterruptedException {
    WallClock.sleepUntil(WallClock.micros() + TimeUnit.MILLISECONDS.toMicros(millis));
  }

  private Finding finish(Stage stage, Cell cell, Round round, Harm harm)
      throws InterruptedException {
    Settings settings = stage.settings();
    if (isLock()) {
      pause(UnsharedLoads.LOADS_LONG * settings.loadMillis());
      round.stop();
    }
    Round.Result result = round.await();
    List<Report.Answer> answers = new ArrayList<>(result.answers());
    if (strategy == Strategy.PADDOCK_STALE && fault == Fault.KILL) {
      // Callers get the stale value, and none can refresh it until the dead holder's lease expires.
      pause(settings.leaseMillis() + NOTICE_MILLIS);
    }
    if (!isLock() && (fault == Fault.INVALIDATE || fault == Fault.KILL)) {
      stage.loadsAreUsual();
      answers.addAll(askSurvivors(stage, cell, harm).answers());
    }
    if (strategy == Strategy.PADDOCK_STALE) {
      stage.awaitFills(cell, 1);
    }
    @Nullable Long commands =
        harm.deadServer() == null ? stage.commands() : stage.commandsWithout(harm.deadServer());
    List<Load> loads =
        harm.cutOffMicros() == 0 ? stage.loads(cell) : stage.loads(cell, harm.cutOffMicros());
    int outdated = Measures.outdated(answers, stage.invalidations(cell));
    int old =
        fault == Fault.INVALIDATE
            ? outdated
            : Measures.loadedBefore(answers, round.startAtMicros());
    return Finding.of(
        loads,
        answers,
        isLock() ? 0 : old,
        commands,
        // A stall does not excuse the failure of a hand-written recipe.
        strategy.isPaddock() ? result.longestStallMillis() : 0,
        isLock()
            ? Verdicts.freeLock(loads)
            : Verdicts.free(loads.size(), loadsAllowed(settings), answers, TIMED_OUT, outdated));
  }

  private Round.Result askSurvivors(Stage stage, Cell cell, Harm harm) throws InterruptedException {
    Round again = stage.askOnce(strategy, cell);
    if (harm.lostCallers() > 0) {
      for (int i = 0; i < stage.settings().processes(); i++) {
        if (!stage.worker(i).isAlive()) {
          again.without(i);
        }
      }
    }
    return again.await();
  }

  /**
   * The effects of the injected fault.
   *
   * @param lostCallers the number of callers in the killed process
   * @param cutOffMicros when that process was killed, or 0 if none was
   * @param deadServer the address of the killed server, or null
   */
  private record Harm(int lostCallers, long cutOffMicros, @Nullable String deadServer) {
    static final Harm NONE = new Harm(0, 0, null);
  }
}
