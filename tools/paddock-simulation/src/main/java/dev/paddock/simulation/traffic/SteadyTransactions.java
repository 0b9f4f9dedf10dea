/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import dev.paddock.simulation.traffic.TrafficCall.PlannedOutcome;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Checks that a key gets cached after a plain delete under a steady stream of read-write
 * transactions (I43), although their values differ and one in five rolls back.
 */
final class SteadyTransactions {
  private static final String KEY = "c::steady";

  /** Allows many attempts, because a round's last transaction may roll back and evict the key. */
  private static final int MAX_ROUNDS = 12;

  private final TrafficWorld world;
  private final SplittableRandom random;
  private final long loadNanos;
  private int calls;

  SteadyTransactions(TrafficWorld world) {
    this.world = world;
    this.random = world.random.split();
    this.loadNanos = world.shape.medianLoadMillis * 1_000_000L;
  }

  void run() {
    world.scheduleCall(0, arrival());
    world.awaitAnswers();
    world.writer.delete(KEY);
    for (int round = 0; round < MAX_ROUNDS; round++) {
      long start = world.scheduler.now();
      runTransactions();
      if (world.history.forKey(KEY).calls().stream().allMatch(call -> isDoneBy(call, start))) {
        world.awaitAnswers();
        return;
      }
    }
    world.reportViolation(Invariant.I43, "steady transactions still ran their methods for " + KEY);
  }

  private static boolean isDoneBy(TrafficCall call, long time) {
    return call.missedAt == Scheduler.NEVER
        || (call.transaction == null ? call.answeredAt : call.transaction.endedAt) < time;
  }

  /** Starts transactions steadily for about three load times, without overloading the source. */
  private void runTransactions() {
    long span = 3 * loadNanos + 10 * TrafficHistory.TOLERANCE_NANOS;
    long gap = 3 * loadNanos / 2 / Math.min(world.shape.sourceCapacity, 6);
    for (long at = 0; at < span; at += gap) {
      world.scheduleTransaction(at, world.updates.readerBehavior(random), List.of(arrival()));
    }
    world.pause(Duration.ofNanos(span));
  }

  /** Creates a call with a unique value and a random load time, so loads can overtake others. */
  private Arrival arrival() {
    int process = random.nextInt(world.shape.processes);
    long work = random.nextLong(2 * loadNanos / 3, 3 * loadNanos / 2);
    return new Arrival("steady" + calls++, process, KEY, 0, 0, PlannedOutcome.VALUE, work, 0);
  }
}
