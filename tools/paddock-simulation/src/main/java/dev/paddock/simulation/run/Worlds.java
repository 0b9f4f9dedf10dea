/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.run;

import dev.paddock.simulation.cache.CacheWorld;
import dev.paddock.simulation.claims.ClaimWorld;
import dev.paddock.simulation.fleet.ChangeLogWorld;
import dev.paddock.simulation.fleet.FleetWorld;
import dev.paddock.simulation.fleet.InvalidationWorld;
import dev.paddock.simulation.fleet.LimitWorld;
import dev.paddock.simulation.fleet.OutboxWorld;
import dev.paddock.simulation.lock.CronWorld;
import dev.paddock.simulation.lock.JobWorld;
import dev.paddock.simulation.lock.LeaseWorld;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.traffic.TrafficWorld;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.World;
import java.util.function.UnaryOperator;

/** Creates the {@link World} for a type and a seed. */
public final class Worlds {
  private Worlds() {}

  public static World create(
      WorldType type, long seed, UnaryOperator<Plan> planFilter, boolean traced) {
    return switch (type) {
      case CACHE, BULK, OPTIONS, TAGS, MIXED, ADOPTED ->
          CacheWorld.of(type, seed, planFilter, traced);
      case CLAIMS -> new ClaimWorld(FleetWorld.Setup.generate(type, seed, planFilter), traced);
      case EVICTION ->
          new InvalidationWorld(
              FleetWorld.Setup.generate(type, seed, planFilter), traced, Invariant.I16);
      case REPLAY ->
          new InvalidationWorld(
              FleetWorld.Setup.generate(type, seed, planFilter), traced, Invariant.I17);
      case OUTBOX -> new OutboxWorld(FleetWorld.Setup.generate(type, seed, planFilter), traced);
      case CHANGES -> new ChangeLogWorld(FleetWorld.Setup.generate(type, seed, planFilter), traced);
      case LIMIT -> new LimitWorld(FleetWorld.Setup.generate(type, seed, planFilter), traced);
      case TRAFFIC, DELETES, UPDATES, PERMITS, STALENESS ->
          TrafficWorld.of(type, seed, planFilter, traced, false);
      case LEASE -> LeaseWorld.single(seed, planFilter, traced);
      case REDLOCK -> LeaseWorld.redlock(seed, planFilter, traced);
      case JOBS -> JobWorld.of(seed, planFilter, traced);
      case CRON -> CronWorld.of(seed, planFilter, traced);
    };
  }

  /** Hashes a seed's plan and options. The hash depends on the generator, but not on the engine. */
  static String fingerprint(WorldType type, long seed) {
    return "%08x".formatted(create(type, seed, plan -> plan, false).describeInputs().hashCode());
  }
}
