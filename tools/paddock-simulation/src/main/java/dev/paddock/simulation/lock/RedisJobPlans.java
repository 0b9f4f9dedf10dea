/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static dev.paddock.simulation.lock.JobWorld.PROCESSES;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import java.util.SplittableRandom;

/** Generates plans for jobs on Redis, with up to two outages that hit every process. */
final class RedisJobPlans {
  private static final Kind[] FAULTS = {
    Kind.SLOW,
    Kind.LOST_REQUEST,
    Kind.LOST_REPLY,
    Kind.BROKEN,
    Kind.REORDER,
    Kind.PARTITION,
    Kind.ONE_WAY,
    Kind.FREEZE,
    Kind.KILL,
    Kind.KILL,
    Kind.WALL_STEP,
    Kind.RATE,
    Kind.RESTART,
    Kind.SCRIPT_FLUSH,
    Kind.OOM
  };

  private enum Outage {
    /** Redis falls silent, and another server process takes over with the same data. */
    FAILOVER,
    /** Redis refuses connections, and then starts again with its data. */
    RESTART,
    REFUSED_WRITES,
    PARTITION
  }

  private RedisJobPlans() {}

  static Plan generate(SplittableRandom random) {
    Plan plan = Plan.generate(random.split(), new Kind[] {Kind.RUN}, FAULTS, PROCESSES, 1);
    for (int outages = random.nextInt(3); outages > 0; outages--) {
      long startMicros = random.nextLong(5_000_000);
      // Most outages outlast a lease, and a few also outlast the time for which Redis remembers it.
      long spanMicros = random.nextLong(300_000, random.nextInt(8) == 0 ? 12_000_000 : 2_500_000);
      Outage outage = Outage.values()[random.nextInt(Outage.values().length)];
      plan = withOutage(plan, outage, startMicros, spanMicros);
      // Rivals ask during the outage, just after it, and once a countdown may have ended.
      long endMicros = startMicros + spanMicros;
      for (int process = 0; process < PROCESSES; process++) {
        long[] times = {
          random.nextLong(startMicros, endMicros),
          endMicros + random.nextLong(100_000),
          endMicros + random.nextLong(2_000_000)
        };
        for (long atMicros : times) {
          if (random.nextInt(3) > 0) {
            plan = plan.with(atMicros, Kind.RUN, process, random.nextInt(1_000), 0);
          }
        }
      }
    }
    return plan;
  }

  private static Plan withOutage(Plan plan, Outage outage, long atMicros, long spanMicros) {
    Plan interrupted =
        switch (outage) {
          case FAILOVER, PARTITION -> withPartitions(plan, atMicros, spanMicros);
          case RESTART -> plan.with(atMicros, Kind.SERVER_DOWN, 0, 0, spanMicros);
          case REFUSED_WRITES -> plan.with(atMicros, Kind.READONLY, 0, 0, spanMicros);
        };
    return outage == Outage.FAILOVER || outage == Outage.RESTART
        ? interrupted.with(atMicros + spanMicros - 1, Kind.RESTART, 0, 0, 0)
        : interrupted;
  }

  private static Plan withPartitions(Plan plan, long atMicros, long spanMicros) {
    Plan partitioned = plan;
    for (int process = 0; process < PROCESSES; process++) {
      partitioned = partitioned.with(atMicros, Kind.PARTITION, process, 0, spanMicros);
    }
    return partitioned;
  }
}
