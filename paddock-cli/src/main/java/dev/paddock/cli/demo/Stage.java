/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.testkit.internal.WallClock;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Gives an experiment control of the workers and servers, and access to the workers' messages. */
final class Stage {
  /** Enough time for an instruction to reach all workers and for their callers to get ready. */
  private static final long LEAD_MICROS = TimeUnit.MILLISECONDS.toMicros(100);

  private static final int WARM_UPS = 2;

  /** The timeline row for server faults. */
  static final String SERVERS = "servers";

  private static final long CONTACT_MICROS = TimeUnit.SECONDS.toMicros(30);
  private static final long CONTACT_POLL_MICROS = TimeUnit.MILLISECONDS.toMicros(20);

  private final Settings settings;
  private final Fleet fleet;
  private final Journal journal;
  private final RedisClusterCommands<String, String> redis;
  private final @Nullable OwnServers servers;
  private final String prefix;
  private final @Nullable CommandMeter meter;
  private final String suffix;
  private long rounds;

  /**
   * Creates the context for one run.
   *
   * @param servers null if the user supplied the Redis
   * @param meter null if commands cannot be counted
   * @param suffix makes the cache names unique to this run
   */
  Stage(
      Settings settings,
      Fleet fleet,
      Journal journal,
      RedisClusterCommands<String, String> redis,
      @Nullable OwnServers servers,
      String prefix,
      @Nullable CommandMeter meter,
      String suffix) {
    this.settings = settings;
    this.fleet = fleet;
    this.journal = journal;
    this.redis = redis;
    this.servers = servers;
    this.prefix = prefix;
    this.meter = meter;
    this.suffix = suffix;
  }

  Settings settings() {
    return settings;
  }

  Journal journal() {
    return journal;
  }

  /** Adds an action of the coordinator to a row of the lab's timeline. */
  void mark(String lane, String kind, @Nullable String detail) {
    journal.mark(Journal.COORDINATOR, lane, kind, detail);
  }

  WorkerProcess worker(int process) {
    return fleet.worker(process);
  }

  RedisClusterCommands<String, String> redis() {
    return redis;
  }

  OwnServers.WithStandIns serversWithStandIns() {
    if (servers instanceof OwnServers.WithStandIns found) {
      return found;
    }
    throw new DemoException("this topology does not support failover");
  }

  OwnServers.WithSlots serversWithSlots() {
    if (servers instanceof OwnServers.WithSlots found) {
      return found;
    }
    throw new DemoException("this topology has no slots to migrate");
  }

  OwnServers.WithClock serverWithClock() {
    if (servers instanceof OwnServers.WithClock found) {
      return found;
    }
    throw new DemoException("this server has no adjustable clock");
  }

  /** Restarts the killed servers and sends their new PIDs to the workers. */
  void restore(OwnServers.WithStandIns killed) {
    try {
      killed.restore();
    } finally {
      fleet.serversAre(killed.pids());
    }
  }

  String valueKey(Cell cell) {
    return CacheAside.valueKey(prefix, cell);
  }

  String lockKey(Cell cell) {
    return CacheAside.lockKey(prefix, cell);
  }

  Cell cell(String name) {
    return cell(name, 0, 0);
  }

  Cell cell(String name, long staleMillis, long coolDownMillis) {
    return new Cell(name + suffix, settings.leaseMillis(), staleMillis, coolDownMillis);
  }

  private void toAll(Order order) {
    // Skip dead workers. The journal reports any that died unexpectedly.
    fleet.workers().stream().filter(WorkerProcess::isAlive).forEach(worker -> worker.send(order));
  }

  private void loadsAre(boolean uneven, boolean held, boolean failing, boolean outlived) {
    toAll(
        new Order.Aggregation(
            settings.loadMillis(), uneven, held, failing, outlived, settings.sourceConnections()));
  }

  /** Makes loads succeed after the configured load time. */
  void loadsAreUsual() {
    loadsAre(false, false, false, false);
  }

  /** Makes loads take between one and two times the configured load time. */
  void loadsAreUneven() {
    loadsAre(true, false, false, false);
  }

  /** Makes loads block as soon as they start, until {@link #letGo}. */
  void loadsAreHeld() {
    loadsAre(false, true, false, false);
  }

  void loadsFail() {
    loadsAre(false, false, true, false);
  }

  /** Makes each load run until it has been invalidated. */
  void loadsAreOutlived() {
    loadsAre(false, false, false, true);
  }

  /** Unblocks all loads except those with the given versions. */
  void letGo(Long... butNot) {
    toAll(new Order.LetGo(List.of(butNot)));
  }

  /** Stores a value, waits for it to expire, and returns its version. */
  long seedExpired(Strategy strategy, Cell cell) throws InterruptedException {
    fleet.worker(0).send(new Order.Seed(strategy, cell));
    return first("expired value", Report.Seeded.class, r -> r.cell().equals(cell.name())).version();
  }

  /** Stores a fresh value in a Paddock cache. */
  void put(Strategy strategy, Cell cell) throws InterruptedException {
    fleet.worker(0).send(new Order.Put(strategy, cell));
    first("stored value", Report.Seeded.class, r -> r.cell().equals(cell.name()));
  }

  /** Starts a round in which every caller reads once, at the same moment. */
  Round askOnce(Strategy strategy, Cell cell) {
    return ask(strategy, cell, settings.callers(), 1, false, WarmUp.NO_HURRY_MILLIS);
  }

  /** Starts a round in which callers keep reading until it is stopped. */
  Round askAgain(Strategy strategy, Cell cell) {
    return ask(strategy, cell, settings.callers(), 1, true, WarmUp.NO_HURRY_MILLIS);
  }

  /** Like {@link #askOnce}, but hand-written recipes give up after the timeout. */
  Round askImpatiently(Strategy strategy, Cell cell, long patienceMillis) {
    return ask(strategy, cell, settings.callers(), 1, false, patienceMillis);
  }

  /** Starts a round in which every caller reads {@code reads} times. */
  Round askRepeatedly(Strategy strategy, Cell cell, int reads) {
    return ask(strategy, cell, settings.callers(), reads, false, WarmUp.NO_HURRY_MILLIS);
  }

  /** Starts a round in which each caller reads once per period, for a steady overall rate. */
  Round askSteadily(Strategy strategy, Cell cell, int periodMillis, int seconds) {
    Order.Steady steady = new Order.Steady(periodMillis, TimeUnit.SECONDS.toMillis(seconds));
    return ask(strategy, cell, settings.callers(), 1, false, WarmUp.NO_HURRY_MILLIS, steady);
  }

  private Round ask(
      Strategy strategy, Cell cell, int callers, int reads, boolean again, long patienceMillis) {
    return ask(strategy, cell, callers, reads, again, patienceMillis, null);
  }

  private Round ask(
      Strategy strategy,
      Cell cell,
      int callers,
      int reads,
      boolean again,
      long patienceMillis,
      Order.@Nullable Steady steady) {
    long id = ++rounds;
    long startAtMicros = WallClock.micros() + LEAD_MICROS;
    toAll(
        new Order.Run(
            id, strategy, cell, callers, startAtMicros, reads, again, patienceMillis, steady));
    Set<Integer> all = IntStream.range(0, settings.processes()).boxed().collect(Collectors.toSet());
    return new Round(id, journal, fleet, startAtMicros, all);
  }

  /** Makes a worker invalidate the value, and waits until it has. */
  Report.Invalidated invalidate(int process, Strategy strategy, Cell cell)
      throws InterruptedException {
    int before = invalidations(cell).size();
    fleet.worker(process).send(new Order.Invalidate(strategy, cell));
    return journal.await(
        "return of the invalidation",
        entries -> {
          List<Report.Invalidated> found = invalidations(cell);
          return found.size() > before ? found.get(before) : null;
        });
  }

  List<Report.Invalidated> invalidations(Cell cell) {
    return journal.all(Report.Invalidated.class, r -> r.cell().equals(cell.name()));
  }

  /** Notifies all workers that an invalidation has completed. */
  void announce(Report.Invalidated invalidated) {
    toAll(new Order.InvalidationReturned(invalidated.beganMicros()));
  }

  /**
   * Asks a worker for the stored version: 0 if there is none, or {@link Report.Peeked#UNREACHABLE}.
   */
  long storedVersion(int process, Cell cell) throws InterruptedException {
    int before = peeked(cell).size();
    fleet.worker(process).send(new Order.Peek(cell));
    return journal
        .await(
            "read of the stored value",
            entries -> {
              List<Report.Peeked> found = peeked(cell);
              return found.size() > before ? found.get(before) : null;
            })
        .version();
  }

  /** Waits until every worker can reach the server that holds the cache's key. */
  void awaitContact(Cell cell) throws InterruptedException {
    long givesUpMicros = WallClock.micros() + CONTACT_MICROS;
    for (int process = 0; process < settings.processes(); process++) {
      while (storedVersion(process, cell) == Report.Peeked.UNREACHABLE) {
        if (WallClock.micros() > givesUpMicros) {
          throw new DemoException("process " + process + " did not reconnect to Redis");
        }
        WallClock.sleepUntil(WallClock.micros() + CONTACT_POLL_MICROS);
      }
    }
  }

  private List<Report.Peeked> peeked(Cell cell) {
    return journal.all(Report.Peeked.class, r -> r.cell().equals(cell.name()));
  }

  /** Waits for the cache's nth load to start, counting from 1. */
  Load awaitBegin(Cell cell, int number) throws InterruptedException {
    return journal.await(
        "load number " + number,
        entries -> {
          List<Load> loads = Measures.loads(entries, cell, 0);
          return loads.size() >= number ? loads.get(number - 1) : null;
        });
  }

  void awaitEnd(Cell cell, long version) throws InterruptedException {
    first(
        "end of a load",
        Report.LoadEnded.class,
        r -> r.cell().equals(cell.name()) && r.version() == version);
  }

  /**
   * Waits for {@code number} attempts to store a loaded value, and returns their outcomes in order.
   */
  List<String> awaitFills(Cell cell, int number) throws InterruptedException {
    return journal.await(
        "fill number " + number,
        entries -> {
          List<String> outcomes = fills(cell);
          return outcomes.size() >= number ? outcomes : null;
        });
  }

  List<String> fills(Cell cell) {
    return journal.all(Report.FillEnded.class, r -> r.cell().equals(cell.name())).stream()
        .map(Report.FillEnded::outcome)
        .toList();
  }

  <R extends Report> R first(String what, Class<R> type, Predicate<? super R> matching)
      throws InterruptedException {
    return journal.await(
        what, entries -> journal.all(type, matching).stream().findFirst().orElse(null));
  }

  /** Waits for the first message of a type, and returns the number of the worker that sent it. */
  int firstProcess(String what, Class<? extends Report> type) throws InterruptedException {
    return journal.await(
        what,
        entries ->
            entries.stream()
                .filter(entry -> type.isInstance(entry.report()))
                .map(Journal.Entry::process)
                .findFirst()
                .orElse(null));
  }

  List<Load> loads(Cell cell) {
    return loads(cell, WallClock.micros());
  }

  List<Load> loads(Cell cell, long cutOffMicros) {
    return Measures.loads(journal.entries(), cell, cutOffMicros);
  }

  /** Warms up the workers by running each strategy with very short loads. */
  void warmUp(List<WarmUp> warmUps) throws InterruptedException {
    toAll(new Order.Aggregation(1, false, false, false, false, 0));
    for (WarmUp each : warmUps) {
      for (int i = 0; i < WARM_UPS; i++) {
        Cell cell = cell("warm-up-" + i + each.strategy());
        seedExpired(each.strategy(), cell);
        ask(each.strategy(), cell, each.callers(), 1, false, each.patienceMillis()).await();
      }
    }
  }

  /** Stops MONITOR, which slows Redis down, until {@link #countCommands()}. */
  void stopCountingCommands() {
    if (meter != null) {
      meter.suspend();
    }
  }

  void countCommands() throws InterruptedException {
    if (meter != null) {
      meter.begin();
    }
  }

  /** Returns the number of commands since {@link #countCommands()}, or null if unknown. */
  @Nullable Long commands() throws InterruptedException {
    return meter == null ? null : meter.end();
  }

  /** Like {@link #commands()}, but tolerates the loss of the killed server (host:port). */
  @Nullable Long commandsWithout(String killed) throws InterruptedException {
    return meter == null ? null : meter.endWithout(killed);
  }
}
