/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.cli.common.Logging;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.redis.RedisAddress;
import dev.paddock.cli.demo.redis.RedisConnection;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.process.InstructionReader;
import dev.paddock.cli.process.Json;
import dev.paddock.testkit.internal.WallClock;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import java.io.PrintStream;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * A demo worker. It reads instructions from standard input and writes messages to standard output,
 * one line of JSON each. It exits when its input ends, so it cannot outlive the coordinator.
 */
@Command(name = "worker")
public final class WorkerCommand implements Callable<Integer> {
  /** A long timeout, because all workers start together, possibly on few cores. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

  private static final long SEED_RETRY_MILLIS = 20;

  private final Object outputLock = new Object();
  private final ConcurrentMap<Long, Callers> activeRounds = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, Map<String, LongAdder>> eventCountsByCache =
      new ConcurrentHashMap<>();
  private final Set<String> coldStartCaches = ConcurrentHashMap.newKeySet();
  private final AtomicReference<@Nullable String> cacheBeingSeeded = new AtomicReference<>();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "caller");
        thread.setDaemon(true);
        return thread;
      });

  public static void main(String[] args) {
    Logging.configure();
    System.exit(new CommandLine(new WorkerCommand()).execute(args));
  }

  @Override
  public Integer call() throws InterruptedException {
    PrintStream output = System.out;
    // Keep other output out of the JSON stream.
    System.setOut(System.err);
    InstructionReader<Instruction> instructions =
        InstructionReader.start(
            System.in,
            Instruction.class,
            instruction -> instruction instanceof Instruction.Exit,
            WorkerCommand::serverPids);
    Instruction.Init init = (Instruction.Init) instructions.next();
    try (RedisConnection redis = RedisConnection.connect(init.redisUri());
        Paddock paddock =
            Paddock.newBuilder()
                .store(RedisAddress.clients(init.redisUri()).cacheStore())
                .connectTimeout(CONNECT_TIMEOUT)
                .listener(event -> onEvent(output, event, init.watched()))
                .build()) {
      Consumer<WorkerMessage.TimelineEvent> timeline =
          init.watched() ? mark -> send(output, mark) : mark -> {};
      SimulatedDatabase database =
          new SimulatedDatabase(init.process(), message -> send(output, message), timeline);
      Worker worker = new Worker(output, init, redis.commands(), paddock, database, timeline);
      send(output, new WorkerMessage.Ready());
      for (Instruction instruction = instructions.next();
          !(instruction instanceof Instruction.Exit);
          instruction = instructions.next()) {
        worker.execute(instruction);
      }
    }
    return 0;
  }

  private static @Nullable List<Long> serverPids(Instruction instruction) {
    return instruction instanceof Instruction.Init init
        ? init.redisPids()
        : instruction instanceof Instruction.UpdateServerPids update ? update.redisPids() : null;
  }

  private void send(PrintStream output, WorkerMessage message) {
    String line = Json.write(message);
    synchronized (outputLock) {
      output.println(line);
      output.flush();
    }
  }

  private void onEvent(PrintStream output, CacheEvent event, boolean watched) {
    // Skip cold-start caches: reporting events for thousands of keys would slow the measured loads.
    if (coldStartCaches.contains(event.cache())) {
      return;
    }
    // Keep StallMeter's reads and the writes that prepare the cache off the timeline.
    if (watched
        && !event.cache().equals(CacheSpec.PROBE_NAME)
        && !event.cache().equals(cacheBeingSeeded.get())) {
      WorkerMessage.TimelineEvent mark = TimelineEvents.of(event, WallClock.nowMicros());
      if (mark != null) {
        send(output, mark);
      }
    }
    eventCountsByCache
        .computeIfAbsent(event.cache(), cacheName -> new ConcurrentHashMap<>())
        .computeIfAbsent(event.getClass().getSimpleName(), name -> new LongAdder())
        .increment();
    if (event instanceof CacheEvent.FillEnded fill) {
      String outcome = fill.outcome() == null ? "UNKNOWN" : fill.outcome().name();
      send(output, new WorkerMessage.FillEnded(fill.cache(), outcome));
    }
  }

  private Map<String, Long> eventCounts(CacheSpec spec) {
    Map<String, Long> counts = new TreeMap<>();
    eventCountsByCache
        .getOrDefault(spec.name(), Map.of())
        .forEach((name, n) -> counts.put(name, n.sum()));
    return counts;
  }

  private final class Worker {
    private final PrintStream output;
    private final SimulatedDatabase database;
    private final PaddockReader paddock;
    private final StallMeter stallMeter;
    private final Consumer<WorkerMessage.TimelineEvent> timeline;
    private final Map<Strategy, CacheReader> readers = new EnumMap<>(Strategy.class);

    Worker(
        PrintStream output,
        Instruction.Init init,
        RedisClusterCommands<String, String> redis,
        Paddock connected,
        SimulatedDatabase database,
        Consumer<WorkerMessage.TimelineEvent> timeline) {
      this.output = output;
      this.timeline = timeline;
      this.database = database;
      String prefix = init.prefix();
      this.stallMeter = new StallMeter(connected, prefix);
      stallMeter.start();
      paddock = new PaddockReader(connected, database, prefix);
      readers.put(Strategy.UNPROTECTED, new HandWrittenReader.Unprotected(redis, database, prefix));
      readers.put(Strategy.IN_PROCESS, new HandWrittenReader.InProcess(redis, database, prefix));
      readers.put(
          Strategy.CHECK_THEN_SET, new HandWrittenReader.CheckThenSet(redis, database, prefix));
      readers.put(
          Strategy.SETNX_THEN_EXPIRE,
          new HandWrittenReader.SetnxThenExpire(
              redis, database, prefix, message -> send(output, message)));
      readers.put(
          Strategy.RECIPE, new HandWrittenReader.DoubleCheckedLock(redis, database, prefix, true));
      readers.put(
          Strategy.RECIPE_PLAIN_DEL,
          new HandWrittenReader.DoubleCheckedLock(redis, database, prefix, false));
      readers.put(
          Strategy.PLAIN_DEL, new HandWrittenReader.LockOnly(redis, database, prefix, false));
      readers.put(
          Strategy.TOKEN_RELEASE, new HandWrittenReader.LockOnly(redis, database, prefix, true));
      readers.put(Strategy.PADDOCK_FRESH, paddock);
      readers.put(Strategy.PADDOCK_STALE, paddock.allowingStale());
      readers.put(Strategy.PADDOCK_SHORT_WAIT, paddock.withShortWait());
      readers.put(Strategy.PADDOCK_ASIDE, new PaddockAsideReader(connected, database, prefix));
      for (Strategy each :
          List.of(
              Strategy.PADDOCK_SHORT_TTL,
              Strategy.PADDOCK_EARLY_REFRESH,
              Strategy.PADDOCK_PROCESS_LIMIT,
              Strategy.PADDOCK_FLEET_LIMIT)) {
        readers.put(each, paddock.withStrategy(each));
      }
    }

    private CacheReader reader(Strategy strategy) {
      CacheReader reader = readers.get(strategy);
      if (reader == null) {
        throw new IllegalArgumentException("unknown strategy: " + strategy);
      }
      return reader;
    }

    void execute(Instruction instruction) {
      if (instruction instanceof Instruction.ConfigureSource config) {
        database.configure(config);
      } else if (instruction instanceof Instruction.UnblockLoads unblock) {
        database.unblock(unblock);
      } else if (instruction instanceof Instruction.EndLoad end) {
        database.endLoad(end);
      } else if (instruction instanceof Instruction.InvalidationReturned returned) {
        database.recordInvalidation(returned);
      } else if (instruction instanceof Instruction.StartRound run) {
        start(run);
      } else if (instruction instanceof Instruction.StopRound stop) {
        Callers callers = activeRounds.get(stop.round());
        if (callers != null) {
          callers.stop();
        }
      } else if (instruction instanceof Instruction.Seed seed) {
        inBackground(() -> seed(seed));
      } else if (instruction instanceof Instruction.Put put) {
        inBackground(() -> put(put));
      } else if (instruction instanceof Instruction.Invalidate invalidate) {
        // Keep clear of the callers' threads, because a thread loads for itself what it has
        // evicted.
        runOn(task -> new Thread(task, "invalidation").start(), () -> invalidate(invalidate));
      } else if (instruction instanceof Instruction.Peek peek) {
        inBackground(() -> reportStoredVersion(peek));
      }
    }

    private void start(Instruction.StartRound run) {
      if (run.strategy().readsNewKeys()) {
        coldStartCaches.add(run.spec().name());
      }
      stallMeter.beginMeasurement(run.spec());
      Callers callers =
          new Callers(
              run,
              reader(run.strategy()),
              message -> send(output, message),
              timeline,
              readResults -> {
                activeRounds.remove(run.round());
                send(
                    output,
                    new WorkerMessage.RoundEnded(
                        run.round(),
                        readResults,
                        eventCounts(run.spec()),
                        stallMeter.endMeasurement()));
              });
      activeRounds.put(run.round(), callers);
      callers.start(threads);
    }

    private void seed(Instruction.Seed seed) throws InterruptedException {
      Leaderboard value = database.seedValue();
      cacheBeingSeeded.set(seed.spec().name());
      try {
        while (!trySeed(seed, value)) {
          TimeUnit.MILLISECONDS.sleep(SEED_RETRY_MILLIS);
        }
      } finally {
        cacheBeingSeeded.set(null);
      }
      send(output, new WorkerMessage.Seeded(seed.spec().name(), value.version()));
    }

    private boolean trySeed(Instruction.Seed seed, Leaderboard value) throws InterruptedException {
      try {
        reader(seed.strategy()).seedExpired(seed.spec(), value);
        return true;
      } catch (StoreException e) {
        // The machine is probably busy, so let seed() retry until the coordinator times out and
        // kills this process. Measurement has not begun, so retries do not affect the results.
        return false;
      }
    }

    private void put(Instruction.Put put) {
      Leaderboard value = database.seedValue();
      paddock.withStrategy(put.strategy()).put(put.spec(), value);
      send(output, new WorkerMessage.Seeded(put.spec().name(), value.version()));
    }

    private void reportStoredVersion(Instruction.Peek peek) {
      long version;
      try {
        version = paddock.storedVersion(peek.spec());
      } catch (StoreException e) {
        version = WorkerMessage.StoredVersion.UNREACHABLE;
      }
      send(output, new WorkerMessage.StoredVersion(peek.spec().name(), version));
    }

    private void invalidate(Instruction.Invalidate invalidate) {
      long beganMicros = WallClock.nowMicros();
      reader(invalidate.strategy()).invalidate(invalidate.spec());
      send(
          output,
          new WorkerMessage.Invalidated(
              invalidate.spec().name(), beganMicros, WallClock.nowMicros()));
    }

    private void inBackground(Task task) {
      runOn(threads, task);
    }

    private void runOn(Executor executor, Task task) {
      executor.execute(() -> {
        try {
          task.run();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
          send(output, new WorkerMessage.Failed(e.toString()));
        }
      });
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }
}
