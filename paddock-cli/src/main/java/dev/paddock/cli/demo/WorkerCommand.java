/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.cli.process.Instructions;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * A demo worker. It reads instructions from standard input and writes messages to standard output,
 * one line of JSON each. It exits when its input ends, so it cannot outlive the coordinator.
 */
@Command(name = "worker", hidden = true)
public final class WorkerCommand implements Callable<Integer> {
  /** Generous, because all workers start together, possibly on few cores. */
  private static final Duration CONNECT_MAX = Duration.ofSeconds(30);

  private static final long SEED_AGAIN_MILLIS = 20;

  private final ReentrantLock outputLock = new ReentrantLock();
  private final ConcurrentMap<Long, Callers> runs = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, Map<String, LongAdder>> events = new ConcurrentHashMap<>();
  private final Set<String> cellsOfManyKeys = ConcurrentHashMap.newKeySet();
  private final AtomicReference<@Nullable String> beingSeeded = new AtomicReference<>();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "caller");
            thread.setDaemon(true);
            return thread;
          });

  @Override
  public Integer call() throws InterruptedException {
    PrintStream output = System.out;
    // Keep other output out of the JSON stream.
    System.setOut(System.err);
    Instructions<Order> orders =
        Instructions.hear(
            System.in, Order.class, order -> order instanceof Order.Bye, WorkerCommand::servers);
    Order.Hello hello = (Order.Hello) orders.next();
    try (Redis redis = Redis.connect(hello.redisUri());
        Paddock paddock =
            Paddock.newBuilder()
                .store(hello.redisUri())
                .connectTimeout(CONNECT_MAX)
                .listener(event -> noteEvent(output, event, hello.watched()))
                .build()) {
      Consumer<Report.Mark> marks = hello.watched() ? mark -> send(output, mark) : mark -> {};
      Source source = new Source(hello.process(), report -> send(output, report), marks);
      Worker worker = new Worker(output, hello, redis.commands(), paddock, source, marks);
      send(output, new Report.Ready());
      for (Order order = orders.next(); !(order instanceof Order.Bye); order = orders.next()) {
        worker.take(order);
      }
    }
    return 0;
  }

  private static @Nullable List<Long> servers(Order order) {
    return order instanceof Order.Hello hello
        ? hello.redisPids()
        : order instanceof Order.Outlive outlive ? outlive.redisPids() : null;
  }

  private void send(PrintStream output, Report report) {
    String line = Json.write(report);
    outputLock.lock();
    try {
      output.println(line);
      output.flush();
    } finally {
      outputLock.unlock();
    }
  }

  private void noteEvent(PrintStream output, CacheEvent event, boolean watched) {
    // Reporting the leases and fills of thousands of keys would slow the loads being measured.
    if (cellsOfManyKeys.contains(event.cache())) {
      return;
    }
    // The stall meter's probes and the seeding of the cache are not part of the experiment.
    if (watched
        && !event.cache().equals(StallMeter.NAME)
        && !event.cache().equals(beingSeeded.get())) {
      Report.Mark mark = Marks.of(event, WallClock.micros());
      if (mark != null) {
        send(output, mark);
      }
    }
    events
        .computeIfAbsent(event.cache(), cell -> new ConcurrentHashMap<>())
        .computeIfAbsent(event.getClass().getSimpleName(), name -> new LongAdder())
        .increment();
    if (event instanceof CacheEvent.FillEnded fill) {
      String outcome = fill.outcome() == null ? "UNKNOWN" : fill.outcome().name();
      send(output, new Report.FillEnded(fill.cache(), outcome));
    }
  }

  private Map<String, Long> eventCounts(Cell cell) {
    Map<String, Long> counts = new TreeMap<>();
    events.getOrDefault(cell.name(), Map.of()).forEach((name, n) -> counts.put(name, n.sum()));
    return counts;
  }

  /** Executes the coordinator's instructions. */
  private final class Worker {
    private final PrintStream output;
    private final Source source;
    private final PaddockReading paddock;
    private final StallMeter stalls;
    private final Consumer<Report.Mark> marks;
    private final Map<Strategy, Reading> readings = new EnumMap<>(Strategy.class);

    Worker(
        PrintStream output,
        Order.Hello hello,
        RedisClusterCommands<String, String> redis,
        Paddock connected,
        Source source,
        Consumer<Report.Mark> marks) {
      this.output = output;
      this.marks = marks;
      this.source = source;
      String prefix = hello.prefix();
      this.stalls = new StallMeter(connected, prefix);
      stalls.start();
      paddock = new PaddockReading(connected, source, prefix);
      readings.put(Strategy.UNPROTECTED, new CacheAside.Unprotected(redis, source, prefix));
      readings.put(Strategy.IN_PROCESS, new CacheAside.InProcess(redis, source, prefix));
      readings.put(Strategy.CHECK_THEN_SET, new CacheAside.CheckThenSet(redis, source, prefix));
      readings.put(
          Strategy.SETNX_THEN_EXPIRE,
          new CacheAside.SetnxThenExpire(redis, source, prefix, report -> send(output, report)));
      readings.put(Strategy.RECIPE, new CacheAside.Recipe(redis, source, prefix, true));
      readings.put(Strategy.RECIPE_PLAIN_DEL, new CacheAside.Recipe(redis, source, prefix, false));
      readings.put(Strategy.PLAIN_DEL, new CacheAside.Lock(redis, source, prefix, false));
      readings.put(Strategy.TOKEN_RELEASE, new CacheAside.Lock(redis, source, prefix, true));
      readings.put(Strategy.PADDOCK_FRESH, paddock);
      readings.put(Strategy.PADDOCK_STALE, paddock.allowingStale());
      readings.put(Strategy.PADDOCK_IMPATIENT, paddock.impatient());
      readings.put(Strategy.PADDOCK_ASIDE, new AsideReading(connected, source, prefix));
      for (Strategy each :
          List.of(
              Strategy.PADDOCK_SHORT_TTL,
              Strategy.PADDOCK_EARLY_REFRESH,
              Strategy.PADDOCK_PROCESS_LIMIT,
              Strategy.PADDOCK_FLEET_LIMIT)) {
        readings.put(each, paddock.as(each));
      }
    }

    private Reading reading(Strategy strategy) {
      Reading reading = readings.get(strategy);
      if (reading == null) {
        throw new IllegalArgumentException("unknown strategy: " + strategy);
      }
      return reading;
    }

    void take(Order order) {
      if (order instanceof Order.Aggregation aggregation) {
        source.behave(aggregation);
      } else if (order instanceof Order.LetGo letGo) {
        source.letGo(letGo);
      } else if (order instanceof Order.EndLoad end) {
        source.end(end);
      } else if (order instanceof Order.InvalidationReturned returned) {
        source.invalidationReturned(returned);
      } else if (order instanceof Order.Run run) {
        start(run);
      } else if (order instanceof Order.Stop stop) {
        Callers callers = runs.get(stop.round());
        if (callers != null) {
          callers.stop();
        }
      } else if (order instanceof Order.Seed seed) {
        inBackground(() -> seed(seed));
      } else if (order instanceof Order.Put put) {
        inBackground(() -> put(put));
      } else if (order instanceof Order.Invalidate invalidate) {
        inBackground(() -> invalidate(invalidate));
      } else if (order instanceof Order.Peek peek) {
        inBackground(() -> peek(peek));
      }
    }

    private void start(Order.Run run) {
      if (run.strategy().readsNewKeys()) {
        cellsOfManyKeys.add(run.cell().name());
      }
      stalls.begin(run.cell());
      Callers callers =
          new Callers(
              run,
              reading(run.strategy()),
              report -> send(output, report),
              marks,
              answers -> {
                runs.remove(run.round());
                send(
                    output,
                    new Report.Answered(
                        run.round(), answers, eventCounts(run.cell()), stalls.end()));
              });
      runs.put(run.round(), callers);
      callers.start(threads);
    }

    private void seed(Order.Seed seed) throws InterruptedException {
      Leaderboard value = source.earlier();
      beingSeeded.set(seed.cell().name());
      try {
        while (!isSeeded(seed, value)) {
          TimeUnit.MILLISECONDS.sleep(SEED_AGAIN_MILLIS);
        }
      } finally {
        beingSeeded.set(null);
      }
      send(output, new Report.Seeded(seed.cell().name(), value.version()));
    }

    /**
     * Tries to seed the cache. The caller retries until the coordinator's deadline ends this
     * process.
     */
    private boolean isSeeded(Order.Seed seed, Leaderboard value) throws InterruptedException {
      try {
        reading(seed.strategy()).seedExpired(seed.cell(), value);
        return true;
      } catch (StoreException e) {
        // The machine is probably busy. Retrying is harmless, because measurement has not begun.
        return false;
      }
    }

    private void put(Order.Put put) {
      Leaderboard value = source.earlier();
      paddock.as(put.strategy()).put(put.cell(), value);
      send(output, new Report.Seeded(put.cell().name(), value.version()));
    }

    private void peek(Order.Peek peek) {
      long version;
      try {
        version = paddock.storedVersion(peek.cell());
      } catch (StoreException e) {
        version = Report.Peeked.UNREACHABLE;
      }
      send(output, new Report.Peeked(peek.cell().name(), version));
    }

    private void invalidate(Order.Invalidate invalidate) {
      long beganMicros = WallClock.micros();
      reading(invalidate.strategy()).invalidate(invalidate.cell());
      send(
          output,
          new Report.Invalidated(invalidate.cell().name(), beganMicros, WallClock.micros()));
    }

    private void inBackground(Task task) {
      threads.execute(
          () -> {
            try {
              task.run();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            } catch (RuntimeException e) {
              send(output, new Report.Trouble(e.toString()));
            }
          });
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }
}
