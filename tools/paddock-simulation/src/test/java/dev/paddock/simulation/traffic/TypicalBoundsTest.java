/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.FailedRun;
import dev.paddock.simulation.run.Simulator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
final class TypicalBoundsTest {
  /** If correct code failed on these seeds, every mutation would seem to be caught. */
  @Test
  void loadLimit_fixedSeeds_keepsTheTypicalBounds() {
    Simulator simulator = new Simulator(List.of(WorldType.PERMITS));

    simulator.run(1, TypicalBounds.FIXED_SEEDS, 2, () -> false);

    assertThat(simulator.failures()).isEmpty();
    assertThat(simulator.runCount()).isEqualTo(TypicalBounds.FIXED_SEEDS);
  }

  @Test
  void loadLimit_beyondTheTypicalBounds_failsAFixedSeed() {
    assertThat(atypicalRun(1).runCatching()).asString().contains("I46", "typical bounds");
  }

  @Test
  void loadLimit_beyondTheTypicalBoundsOnFreshSeeds_isCountedAndFailsOnceItIsFrequent() {
    Simulator simulator = new Simulator(List.of(WorldType.PERMITS));
    long first = TypicalBounds.FIXED_SEEDS + 1;
    for (long seed = first; seed < first + 4; seed++) {
      simulator.runAndRecord(WorldType.PERMITS, atypicalRun(seed));
    }
    assertThat(simulator.failures()).isEmpty();
    assertThat(simulator.traffic().json().toString())
        .contains("\"incidents\":{\"runs\":4,\"atypical\":4}");
    assertThat(simulator.traffic().lines())
        .anyMatch(line -> line.endsWith("4 of 4, first with seed " + first));

    simulator.runAndRecord(WorldType.PERMITS, atypicalRun(first + 4));

    assertThat(simulator.failures()).hasSize(1);
    FailedRun failed = simulator.failures().get(0);
    assertThat(failed.violation()).asString().contains("I46", "5 of 5", "healthy keys failed");
    assertThat(Simulator.shrink(failed, 10)).isEqualTo(failed);
  }

  /**
   * Returns a run in which most healthy calls fail. Its slow keys never repeat, so Paddock cannot
   * tell them from healthy ones.
   */
  private static TrafficWorld atypicalRun(long seed) {
    var slow = new Incident.Calls(0, 10_000, 200, Incident.NEW_KEYS, Incident.Timeouts.ALL);
    var healthy = new Incident.Calls(0, 10_000, 30, Incident.NEW_KEYS, Incident.Timeouts.NONE);
    Incident incident = new Incident(1, 100, 1_000, 64, 0, false, List.of(slow, healthy));
    return TrafficWorld.of(seed, incident, TrafficLimit.ADVISED);
  }
}
