/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.worker.Leaderboard.Post;
import dev.paddock.testkit.internal.WallClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a slow database query. Reports the start and end of each load immediately, so that they
 * are known even if the process is killed. If connections are limited, a load starts only once it
 * has one.
 */
final class SimulatedDatabase {
  static final class QueryException extends Exception {
    private static final long serialVersionUID = 1;

    QueryException() {
      super("simulated query failure");
    }

    QueryException(TimeoutException cause) {
      super("simulated query timeout", cause);
    }
  }

  private static final List<String> POST_TOPICS =
      List.of("Foals", "Fences", "Hay", "Bridles", "Ponds", "Gates", "Barns", "Trails");
  private static final int LEADERBOARD_SIZE = 10;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition connectionFreed = lock.newCondition();
  private final Consumer<WorkerMessage> messageSender;
  private final Consumer<WorkerMessage.TimelineEvent> timeline;
  private final long firstVersion;
  private final Set<Long> blockedLoads = new HashSet<>();
  private final Map<Long, Instruction.EndLoad> pendingEnds = new HashMap<>();
  private Instruction.ConfigureSource config =
      new Instruction.ConfigureSource(0, false, false, false, false, 0);
  private long lastInvalidationMicros;
  private long loadCount;
  private int connectionsInUse;

  SimulatedDatabase(
      int process,
      Consumer<WorkerMessage> messageSender,
      Consumer<WorkerMessage.TimelineEvent> timeline) {
    this.messageSender = messageSender;
    this.timeline = timeline;
    this.firstVersion = (process + 1) * 1_000_000L;
  }

  void addToTimeline(CacheSpec spec, String kind, @Nullable String detail) {
    timeline.accept(
        new WorkerMessage.TimelineEvent(spec.name(), kind, WallClock.nowMicros(), 0, 0, detail));
  }

  void configure(Instruction.ConfigureSource newConfig) {
    lock.lock();
    try {
      config = newConfig;
      connectionFreed.signalAll();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void unblock(Instruction.UnblockLoads instruction) {
    lock.lock();
    try {
      config =
          new Instruction.ConfigureSource(
              config.loadMillis(),
              config.randomDuration(),
              false,
              config.failing(),
              config.untilInvalidated(),
              config.connections());
      blockedLoads.retainAll(instruction.exceptVersions());
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void endLoad(Instruction.EndLoad instruction) {
    lock.lock();
    try {
      pendingEnds.put(instruction.version(), instruction);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void recordInvalidation(Instruction.InvalidationReturned instruction) {
    lock.lock();
    try {
      lastInvalidationMicros = Math.max(lastInvalidationMicros, instruction.beganMicros());
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Creates a value to seed the cache with, without running or reporting a load. */
  Leaderboard seedValue() {
    return leaderboard(nextVersion(), WallClock.nowMicros());
  }

  Leaderboard load(CacheSpec spec) throws QueryException, InterruptedException {
    return load(spec, WallClock.nowMicros());
  }

  Leaderboard load(CacheSpec spec, long requestedMicros)
      throws QueryException, InterruptedException {
    takeConnection();
    try {
      return query(spec, requestedMicros);
    } finally {
      returnConnection();
    }
  }

  private void takeConnection() throws InterruptedException {
    lock.lock();
    try {
      while (config.connections() > 0 && connectionsInUse >= config.connections()) {
        connectionFreed.await();
      }
      connectionsInUse++;
    } finally {
      lock.unlock();
    }
  }

  private void returnConnection() {
    lock.lock();
    try {
      connectionsInUse--;
      connectionFreed.signal();
    } finally {
      lock.unlock();
    }
  }

  private Leaderboard query(CacheSpec spec, long requestedMicros)
      throws QueryException, InterruptedException {
    long version = nextVersion();
    long beganMicros = WallClock.nowMicros();
    boolean failed = true;
    messageSender.accept(
        new WorkerMessage.LoadBegan(spec.name(), version, requestedMicros, beganMicros));
    try {
      Instruction.EndLoad end = awaitUnblocked(version);
      if (end == null) {
        WallClock.sleepUntil(WallClock.nowMicros() + durationMicros(version));
      } else if (end.timedOut()) {
        throw new QueryException(new TimeoutException());
      }
      failed = awaitInvalidation(beganMicros).failing();
    } finally {
      messageSender.accept(
          new WorkerMessage.LoadEnded(spec.name(), version, WallClock.nowMicros(), failed));
    }
    if (failed) {
      throw new QueryException();
    }
    return leaderboard(version, beganMicros);
  }

  private long nextVersion() {
    lock.lock();
    try {
      return firstVersion + ++loadCount;
    } finally {
      lock.unlock();
    }
  }

  private long durationMicros(long version) {
    lock.lock();
    try {
      long micros = TimeUnit.MILLISECONDS.toMicros(config.loadMillis());
      // Seed with the version, so that a load's duration is reproducible.
      return config.randomDuration()
          ? micros + (long) (micros * new SplittableRandom(version).nextDouble())
          : micros;
    } finally {
      lock.unlock();
    }
  }

  /** Waits while the load is blocked. Returns the instruction to end the load, if one arrived. */
  private Instruction.@Nullable EndLoad awaitUnblocked(long version) throws InterruptedException {
    lock.lock();
    try {
      if (config.blocked()) {
        blockedLoads.add(version);
        while (blockedLoads.contains(version) && !pendingEnds.containsKey(version)) {
          changed.await();
        }
      }
      return pendingEnds.remove(version);
    } finally {
      blockedLoads.remove(version);
      lock.unlock();
    }
  }

  private Instruction.ConfigureSource awaitInvalidation(long beganMicros)
      throws InterruptedException {
    lock.lock();
    try {
      while (config.untilInvalidated() && lastInvalidationMicros <= beganMicros) {
        changed.await();
      }
      return config;
    } finally {
      lock.unlock();
    }
  }

  private static Leaderboard leaderboard(long version, long startMicros) {
    SplittableRandom random = new SplittableRandom(version);
    List<Post> top = new ArrayList<>();
    int readers = 10_000;
    for (int place = 1; place <= LEADERBOARD_SIZE; place++) {
      readers -= 1 + random.nextInt(900);
      top.add(
          new Post(POST_TOPICS.get(random.nextInt(POST_TOPICS.size())) + " of the day", readers));
    }
    return new Leaderboard(version, startMicros, List.copyOf(top));
  }
}
