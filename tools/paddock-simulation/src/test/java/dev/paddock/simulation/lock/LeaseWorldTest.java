/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.Simulator;
import dev.paddock.simulation.world.World;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class LeaseWorldTest {
  @Test
  void redlockSimulation_serversHoldOnlyTheSimulatedTokenCounters() {
    World world = Simulator.run(WorldType.REDLOCK, 1, null, false);

    assertThat(world.servers)
        .filteredOn(server -> server.state(LeaseServers.TOKEN_COUNTERS_KEY) != null)
        .hasSize(3)
        .allSatisfy(server ->
            assertThat(requireNonNull(server.state(LeaseServers.TOKEN_COUNTERS_KEY)).fields())
                .containsOnlyKeys(LeaseServers.SIMULATED_COUNTERS));
  }

  /** A lock that is never granted would pass every safety check. */
  @Tag("full")
  @Test
  void redlockSimulation_fiftySeeds_grantTheLockOften() {
    int grants = 0;
    for (long seed = 1; seed <= 50; seed++) {
      LeaseWorld world = (LeaseWorld) Simulator.run(WorldType.REDLOCK, seed, null, false);
      grants += world.grantCount();
    }
    assertThat(grants).isGreaterThan(50 * 5);
  }
}
