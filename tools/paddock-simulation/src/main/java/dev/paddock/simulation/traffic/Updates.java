/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import dev.paddock.simulation.claims.Transaction.Behavior;
import dev.paddock.simulation.claims.Transaction.Change;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates the read-write transactions of the {@code updates} world.
 *
 * <p>A writer changes a row, evicts or deletes its key, and reads it back once or twice, with up to
 * 50 ms between steps. One writer in three rolls back. A reader only reads; one in twenty rolls
 * back in ordinary traffic, and otherwise one in five. {@link TrafficShape} decides how many
 * readers have a transaction, and whether puts wait for the commit.
 */
final class Updates {
  private static final long MILLI = 1_000_000L;

  private final TrafficWorld world;

  Updates(TrafficWorld world) {
    this.world = world;
  }

  /** Generates a read-write transaction that only reads. */
  Behavior readerBehavior(SplittableRandom random) {
    return behavior(Change.NONE, random.nextInt(world.shape.ordinaryTraffic ? 20 : 5) > 0, random);
  }

  private Behavior behavior(Change change, boolean commits, SplittableRandom random) {
    long pause = change == Change.NONE ? 0 : random.nextLong(50 * MILLI);
    return new Behavior(
        change, true, world.shape.defersPuts, pause, random.nextLong(50 * MILLI), commits);
  }

  /** Starts a writing transaction. */
  void begin(Step step, SplittableRandom random) {
    int key = (int) step.amount();
    int process = random.nextInt(world.shape.processes);
    Change change = random.nextBoolean() ? Change.EVICTS : Change.DELETES;
    Behavior behavior = behavior(change, random.nextInt(3) > 0, random);
    List<Arrival> reads = new ArrayList<>();
    for (int i = random.nextInt(1, 3); i > 0; i--) {
      reads.add(world.shape.arrival(random, "update" + step.number() + "." + i, process, key));
    }
    world.scheduleTransaction(0, behavior, reads);
  }
}
