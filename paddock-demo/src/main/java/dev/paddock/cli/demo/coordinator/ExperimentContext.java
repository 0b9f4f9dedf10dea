/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.redis.CommandCounter;
import dev.paddock.cli.demo.redis.LocalServers;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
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
public final class ExperimentContext {
  /** Enough time for an instruction to reach all workers and for their callers to get ready. */
  private static final long START_DELAY_MICROS = TimeUnit.MILLISECONDS.toMicros(100);

  private static final int WARM_UP_ROUNDS = 2;

  public static final String SERVERS_LANE = "servers";

  private static final long RECONNECT_TIMEOUT_MICROS = TimeUnit.SECONDS.toMicros(30);
  private static final long RECONNECT_POLL_MICROS = TimeUnit.MILLISECONDS.toMicros(20);

  private final Settings settings;
  private final WorkerPool pool;
  private final Journal journal;
  private final RedisClusterCommands<String, String> redis;
  private final @Nullable LocalServers servers;
  private final String prefix;
  private final @Nullable CommandCounter commandCounter;
  private final String cacheNameSuffix;
  private long lastRoundId;

  /**
   * Creates the context for one run.
   *
   * @param servers null if the user supplied the Redis
   * @param commandCounter null if commands are not counted
   * @param cacheNameSuffix makes the cache names unique to this run
   */
  public ExperimentContext(
      Settings settings,
      WorkerPool pool,
      Journal journal,
      RedisClusterCommands<String, String> redis,
      @Nullable LocalServers servers,
      String prefix,
      @Nullable CommandCounter commandCounter,
      String cacheNameSuffix) {
    this.settings = settings;
    this.pool = pool;
    this.journal = journal;
    this.redis = redis;
    this.servers = servers;
    this.prefix = prefix;
    this.commandCounter = commandCounter;
    this.cacheNameSuffix = cacheNameSuffix;
  }

  public Settings settings() {
    return settings;
  }

  public Journal journal() {
    return journal;
  }

  public void addToTimeline(String lane, String kind, @Nullable String detail) {
    journal.addToTimeline(Journal.COORDINATOR, lane, kind, detail);
  }

  public WorkerProcess worker(int process) {
    return pool.worker(process);
  }

  public RedisClusterCommands<String, String> redis() {
    return redis;
  }

  public LocalServers.WithFailover serversWithFailover() {
    if (servers instanceof LocalServers.WithFailover found) {
      return found;
    }
    throw new DemoException("this topology does not support failover");
  }

  public LocalServers.WithSlots serversWithSlots() {
    if (servers instanceof LocalServers.WithSlots found) {
      return found;
    }
    throw new DemoException("this topology has no slots to migrate");
  }

  public LocalServers.WithClock serverWithClock() {
    if (servers instanceof LocalServers.WithClock found) {
      return found;
    }
    throw new DemoException("this server has no adjustable clock");
  }

  /** Restarts the killed servers and sends their new PIDs to the workers. */
  public void restartKilledServers(LocalServers.WithFailover killed) {
    try {
      killed.restartKilledServers();
    } finally {
      pool.updateServerPids(killed.pids());
    }
  }

  public String valueKey(CacheSpec spec) {
    return spec.valueKey(prefix);
  }

  public String lockKey(CacheSpec spec) {
    return spec.lockKey(prefix);
  }

  public CacheSpec cacheSpec(String name) {
    return cacheSpec(name, 0, 0);
  }

  public CacheSpec cacheSpec(String name, long staleMillis, long coolDownMillis) {
    return new CacheSpec(
        name + cacheNameSuffix, settings.leaseMillis(), staleMillis, coolDownMillis);
  }

  private void broadcast(Instruction instruction) {
    // Skip dead workers. The journal reports any that died unexpectedly.
    pool.workers().stream()
        .filter(WorkerProcess::isAlive)
        .forEach(worker -> worker.send(instruction));
  }

  private void configureLoads(
      boolean uneven, boolean blocked, boolean failing, boolean untilInvalidated) {
    broadcast(
        new Instruction.ConfigureSource(
            settings.loadMillis(),
            uneven,
            blocked,
            failing,
            untilInvalidated,
            settings.sourceConnections()));
  }

  /** Makes loads succeed after the configured load time. */
  public void useNormalLoads() {
    configureLoads(false, false, false, false);
  }

  /** Makes loads take between one and two times the configured load time. */
  public void useRandomLoadTimes() {
    configureLoads(true, false, false, false);
  }

  /** Makes loads block as soon as they start, until {@link #unblockLoads}. */
  public void blockLoads() {
    configureLoads(false, true, false, false);
  }

  public void failLoads() {
    configureLoads(false, false, true, false);
  }

  public void runLoadsUntilInvalidated() {
    configureLoads(false, false, false, true);
  }

  public void unblockLoads(Long... exceptVersions) {
    broadcast(new Instruction.UnblockLoads(List.of(exceptVersions)));
  }

  /** Stores a value, waits for it to expire, and returns its version. */
  public long seedExpired(Strategy strategy, CacheSpec spec) throws InterruptedException {
    pool.worker(0).send(new Instruction.Seed(strategy, spec));
    return awaitFirst(
            "expired value", WorkerMessage.Seeded.class, r -> r.cacheName().equals(spec.name()))
        .version();
  }

  public void put(Strategy strategy, CacheSpec spec) throws InterruptedException {
    pool.worker(0).send(new Instruction.Put(strategy, spec));
    awaitFirst("stored value", WorkerMessage.Seeded.class, r -> r.cacheName().equals(spec.name()));
  }

  /** Starts a round in which every caller reads once, at the same moment. */
  public Round readOnce(Strategy strategy, CacheSpec spec) {
    return startRound(strategy, spec, settings.callers(), 1, false, WarmUp.LONG_TIMEOUT_MILLIS);
  }

  public Round readUntilStopped(Strategy strategy, CacheSpec spec) {
    return startRound(strategy, spec, settings.callers(), 1, true, WarmUp.LONG_TIMEOUT_MILLIS);
  }

  /**
   * Like {@link #readOnce}, but hand-written recipes stop waiting for their lock after the timeout.
   */
  public Round readWithTimeout(Strategy strategy, CacheSpec spec, long timeoutMillis) {
    return startRound(strategy, spec, settings.callers(), 1, false, timeoutMillis);
  }

  /** Starts a round in which every caller reads {@code reads} times. */
  public Round readRepeatedly(Strategy strategy, CacheSpec spec, int reads) {
    return startRound(strategy, spec, settings.callers(), reads, false, WarmUp.LONG_TIMEOUT_MILLIS);
  }

  /** Starts a round in which each caller reads once per period, for a steady overall rate. */
  public Round readAtFixedRate(Strategy strategy, CacheSpec spec, int periodMillis, int seconds) {
    Instruction.FixedRate steady =
        new Instruction.FixedRate(periodMillis, TimeUnit.SECONDS.toMillis(seconds));
    return startRound(
        strategy, spec, settings.callers(), 1, false, WarmUp.LONG_TIMEOUT_MILLIS, steady);
  }

  private Round startRound(
      Strategy strategy,
      CacheSpec spec,
      int callers,
      int reads,
      boolean untilStopped,
      long timeoutMillis) {
    return startRound(strategy, spec, callers, reads, untilStopped, timeoutMillis, null);
  }

  private Round startRound(
      Strategy strategy,
      CacheSpec spec,
      int callers,
      int reads,
      boolean untilStopped,
      long timeoutMillis,
      Instruction.@Nullable FixedRate steady) {
    long id = ++lastRoundId;
    long startAtMicros = WallClock.nowMicros() + START_DELAY_MICROS;
    broadcast(
        new Instruction.StartRound(
            id,
            strategy,
            spec,
            callers,
            startAtMicros,
            reads,
            untilStopped,
            timeoutMillis,
            steady));
    Set<Integer> all = IntStream.range(0, settings.processes()).boxed().collect(Collectors.toSet());
    return new Round(id, journal, pool, startAtMicros, all);
  }

  /** Makes a worker invalidate the value, and waits until it has. */
  public WorkerMessage.Invalidated invalidate(int process, Strategy strategy, CacheSpec spec)
      throws InterruptedException {
    int before = invalidations(spec).size();
    pool.worker(process).send(new Instruction.Invalidate(strategy, spec));
    return journal.await(
        "return of the invalidation",
        entries -> {
          List<WorkerMessage.Invalidated> found = invalidations(spec);
          return found.size() > before ? found.get(before) : null;
        });
  }

  public List<WorkerMessage.Invalidated> invalidations(CacheSpec spec) {
    return journal.findAll(WorkerMessage.Invalidated.class, r -> r.cacheName().equals(spec.name()));
  }

  public void announceInvalidation(WorkerMessage.Invalidated invalidated) {
    broadcast(new Instruction.InvalidationReturned(invalidated.beganMicros()));
  }

  /**
   * Asks a worker for the version of the cached value. Returns 0 if no value is cached, or {@link
   * WorkerMessage.StoredVersion#UNREACHABLE} if the worker cannot reach Redis.
   */
  public long storedVersion(int process, CacheSpec spec) throws InterruptedException {
    int before = storedVersions(spec).size();
    pool.worker(process).send(new Instruction.Peek(spec));
    return journal
        .await(
            "read of the stored value",
            entries -> {
              List<WorkerMessage.StoredVersion> found = storedVersions(spec);
              return found.size() > before ? found.get(before) : null;
            })
        .version();
  }

  /** Waits until every worker can reach the server that holds the cache's key. */
  public void awaitReconnect(CacheSpec spec) throws InterruptedException {
    long givesUpMicros = WallClock.nowMicros() + RECONNECT_TIMEOUT_MICROS;
    for (int process = 0; process < settings.processes(); process++) {
      while (storedVersion(process, spec) == WorkerMessage.StoredVersion.UNREACHABLE) {
        if (WallClock.nowMicros() > givesUpMicros) {
          throw new DemoException("process " + process + " did not reconnect to Redis");
        }
        WallClock.sleepUntil(WallClock.nowMicros() + RECONNECT_POLL_MICROS);
      }
    }
  }

  private List<WorkerMessage.StoredVersion> storedVersions(CacheSpec spec) {
    return journal.findAll(
        WorkerMessage.StoredVersion.class, r -> r.cacheName().equals(spec.name()));
  }

  /** Waits for the cache's nth load to start, counting from 1. */
  public Load awaitLoadStart(CacheSpec spec, int number) throws InterruptedException {
    return journal.await(
        "load number " + number,
        entries -> {
          List<Load> loads = Statistics.loads(entries, spec, 0);
          return loads.size() >= number ? loads.get(number - 1) : null;
        });
  }

  public void awaitLoadEnd(CacheSpec spec, long version) throws InterruptedException {
    awaitFirst(
        "end of a load",
        WorkerMessage.LoadEnded.class,
        r -> r.cacheName().equals(spec.name()) && r.version() == version);
  }

  /** Waits for at least {@code number} fill attempts, and returns all outcomes in order. */
  public List<String> awaitFills(CacheSpec spec, int number) throws InterruptedException {
    return journal.await(
        "fill number " + number,
        entries -> {
          List<String> outcomes = fillOutcomes(spec);
          return outcomes.size() >= number ? outcomes : null;
        });
  }

  public List<String> fillOutcomes(CacheSpec spec) {
    return journal
        .findAll(WorkerMessage.FillEnded.class, r -> r.cacheName().equals(spec.name()))
        .stream()
        .map(WorkerMessage.FillEnded::outcome)
        .toList();
  }

  <R extends WorkerMessage> R awaitFirst(String what, Class<R> type, Predicate<? super R> matching)
      throws InterruptedException {
    return journal.await(
        what, entries -> journal.findAll(type, matching).stream().findFirst().orElse(null));
  }

  /** Waits for the first message of a type, and returns the number of the worker that sent it. */
  public int awaitFirstSender(String what, Class<? extends WorkerMessage> type)
      throws InterruptedException {
    return journal.await(
        what,
        entries ->
            entries.stream()
                .filter(entry -> type.isInstance(entry.message()))
                .map(Journal.Entry::process)
                .findFirst()
                .orElse(null));
  }

  public List<Load> loads(CacheSpec spec) {
    return loads(spec, WallClock.nowMicros());
  }

  public List<Load> loads(CacheSpec spec, long cutOffMicros) {
    return Statistics.loads(journal.entries(), spec, cutOffMicros);
  }

  /** Warms up the workers by running each strategy with very short loads. */
  public void warmUp(List<WarmUp> warmUps) throws InterruptedException {
    broadcast(new Instruction.ConfigureSource(1, false, false, false, false, 0));
    for (WarmUp each : warmUps) {
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        CacheSpec spec = cacheSpec("warm-up-" + i + each.strategy());
        seedExpired(each.strategy(), spec);
        startRound(each.strategy(), spec, each.callers(), 1, false, each.timeoutMillis()).await();
      }
    }
  }

  /** Stops MONITOR, which slows Redis down, until {@link #startCountingCommands()}. */
  public void stopCountingCommands() {
    if (commandCounter != null) {
      commandCounter.suspend();
    }
  }

  public void startCountingCommands() throws InterruptedException {
    if (commandCounter != null) {
      commandCounter.startCounting();
    }
  }

  /** Returns the number of commands since {@link #startCountingCommands()}, or null if unknown. */
  public @Nullable Long commandCount() throws InterruptedException {
    return commandCounter == null ? null : commandCounter.awaitCount();
  }

  /** Like {@link #commandCount()}, but tolerates the loss of the killed server (host:port). */
  public @Nullable Long commandCountAfterKill(String killed) throws InterruptedException {
    return commandCounter == null ? null : commandCounter.awaitCountAfterKill(killed);
  }
}
