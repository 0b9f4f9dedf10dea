/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.LeaseOptions;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Simulates jobs on a {@link SessionStore}. */
final class SessionJobWorld extends JobWorld {
  /** Outages are listed more than once, because only they make a lease run out. */
  private static final Kind[] FAULTS = {
    Kind.SLOW,
    Kind.LOST_REQUEST,
    Kind.LOST_REPLY,
    Kind.BROKEN,
    Kind.REORDER,
    Kind.PARTITION,
    Kind.PARTITION,
    Kind.ONE_WAY,
    Kind.ONE_WAY,
    Kind.FREEZE,
    Kind.KILL,
    Kind.WALL_STEP,
    Kind.RATE,
    Kind.SERVER_DOWN,
    Kind.SERVER_DOWN
  };

  private final SessionStore store = new SessionStore(this, rules);

  SessionJobWorld(long seed, Plan plan, SplittableRandom random, boolean traced) {
    super(seed, plan, random, traced);
  }

  static Plan plan(SplittableRandom random) {
    return Plan.generate(random.split(), new Kind[] {Kind.RUN}, FAULTS, PROCESSES, 1);
  }

  @Override
  CompletionStage<LeaseStore> openStore(Instance instance) {
    return CompletableFuture.completedFuture(store.connect(instance.process, instance.machine));
  }

  @Override
  LeaseOptions limitedOptions(long amount) {
    return LeaseOptions.defaults()
        .leaseTime(Duration.ofMillis(100 + amount / 3))
        .renewFor(Duration.ofSeconds(amount % 3 == 0 ? 2 : 60));
  }

  @Override
  boolean renewsAfterLoss(Instance instance) {
    return true;
  }

  @Override
  boolean awaitFreeLock() {
    return runUntil(SessionStore.GRACE.multipliedBy(2), store::isFree);
  }
}
