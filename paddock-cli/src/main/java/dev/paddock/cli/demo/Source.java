/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.demo.Leaderboard.Post;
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
final class Source {
  /** A simulated query failure. */
  static final class AggregationException extends Exception {
    private static final long serialVersionUID = 1;

    AggregationException() {
      super("simulated query failure");
    }

    AggregationException(TimeoutException cause) {
      super("simulated query timeout", cause);
    }
  }

  private static final List<String> SUBJECTS =
      List.of("Foals", "Fences", "Hay", "Bridles", "Ponds", "Gates", "Barns", "Trails");
  private static final int TOP = 10;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition connectionFreed = lock.newCondition();
  private final Consumer<Report> reports;
  private final Consumer<Report.Mark> marks;
  private final long firstVersion;
  private final Set<Long> held = new HashSet<>();
  private final Map<Long, Order.EndLoad> ends = new HashMap<>();
  private Order.Aggregation terms = new Order.Aggregation(0, false, false, false, false, 0);
  private long lastInvalidationMicros;
  private long loads;
  private int connectionsInUse;

  Source(int process, Consumer<Report> reports, Consumer<Report.Mark> marks) {
    this.reports = reports;
    this.marks = marks;
    this.firstVersion = (process + 1) * 1_000_000L;
  }

  /** Adds a hand-written recipe's action to the lab's timeline. */
  void mark(Cell cell, String kind, @Nullable String detail) {
    marks.accept(new Report.Mark(cell.name(), kind, WallClock.micros(), 0, 0, detail));
  }

  void behave(Order.Aggregation aggregation) {
    lock.lock();
    try {
      terms = aggregation;
      connectionFreed.signalAll();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void letGo(Order.LetGo order) {
    lock.lock();
    try {
      terms =
          new Order.Aggregation(
              terms.loadMillis(),
              terms.uneven(),
              false,
              terms.failing(),
              terms.outlived(),
              terms.connections());
      held.retainAll(order.butNot());
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void end(Order.EndLoad order) {
    lock.lock();
    try {
      ends.put(order.version(), order);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void invalidationReturned(Order.InvalidationReturned order) {
    lock.lock();
    try {
      lastInvalidationMicros = Math.max(lastInvalidationMicros, order.beganMicros());
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Creates a value to seed the cache with, without running or reporting a load. */
  Leaderboard earlier() {
    return leaderboard(nextVersion(), WallClock.micros());
  }

  Leaderboard load(Cell cell) throws AggregationException, InterruptedException {
    return load(cell, WallClock.micros());
  }

  /** Runs the query under a lock that was requested at {@code askedMicros}. */
  Leaderboard load(Cell cell, long askedMicros) throws AggregationException, InterruptedException {
    takeConnection();
    try {
      return query(cell, askedMicros);
    } finally {
      returnConnection();
    }
  }

  private void takeConnection() throws InterruptedException {
    lock.lock();
    try {
      while (terms.connections() > 0 && connectionsInUse >= terms.connections()) {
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

  private Leaderboard query(Cell cell, long askedMicros)
      throws AggregationException, InterruptedException {
    long version = nextVersion();
    long beganMicros = WallClock.micros();
    boolean failed = true;
    reports.accept(new Report.LoadBegan(cell.name(), version, askedMicros, beganMicros));
    try {
      Order.EndLoad end = awaitHold(version);
      if (end == null) {
        WallClock.sleepUntil(WallClock.micros() + durationMicros(version));
      } else if (end.timedOut()) {
        throw new AggregationException(new TimeoutException());
      }
      failed = awaitInvalidation(beganMicros).failing();
    } finally {
      reports.accept(new Report.LoadEnded(cell.name(), version, WallClock.micros(), failed));
    }
    if (failed) {
      throw new AggregationException();
    }
    return leaderboard(version, beganMicros);
  }

  private long nextVersion() {
    lock.lock();
    try {
      return firstVersion + ++loads;
    } finally {
      lock.unlock();
    }
  }

  private long durationMicros(long version) {
    lock.lock();
    try {
      long micros = TimeUnit.MILLISECONDS.toMicros(terms.loadMillis());
      // Seeded by the version, so that the same loads take the same time in each repetition.
      return terms.uneven()
          ? micros + (long) (micros * new SplittableRandom(version).nextDouble())
          : micros;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits while the load is blocked. Returns the instruction that ended it, or null to run it
   * normally.
   */
  private Order.@Nullable EndLoad awaitHold(long version) throws InterruptedException {
    lock.lock();
    try {
      if (terms.held()) {
        held.add(version);
        while (held.contains(version) && !ends.containsKey(version)) {
          changed.await();
        }
      }
      return ends.remove(version);
    } finally {
      held.remove(version);
      lock.unlock();
    }
  }

  private Order.Aggregation awaitInvalidation(long beganMicros) throws InterruptedException {
    lock.lock();
    try {
      while (terms.outlived() && lastInvalidationMicros <= beganMicros) {
        changed.await();
      }
      return terms;
    } finally {
      lock.unlock();
    }
  }

  private static Leaderboard leaderboard(long version, long startMicros) {
    SplittableRandom random = new SplittableRandom(version);
    List<Post> top = new ArrayList<>();
    int readers = 10_000;
    for (int place = 1; place <= TOP; place++) {
      readers -= 1 + random.nextInt(900);
      top.add(new Post(SUBJECTS.get(random.nextInt(SUBJECTS.size())) + " of the day", readers));
    }
    return new Leaderboard(version, startMicros, List.copyOf(top));
  }
}
