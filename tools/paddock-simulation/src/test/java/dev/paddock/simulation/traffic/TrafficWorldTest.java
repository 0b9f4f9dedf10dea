/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.Simulator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TrafficWorldTest {
  @Test
  void trafficSimulation_hasTheSameCallsAndFewerLoadsThanTheControlRun() {
    Simulator simulator = new Simulator(List.of(WorldType.TRAFFIC));
    simulator.run(2, 3, 1, () -> false);

    TrafficReport report = simulator.traffic();
    assertThat(report.paddock.calls).isGreaterThan(100).isEqualTo(report.control.calls);
    assertThat(report.paddock.loads).isPositive().isLessThan(report.control.loads);
    assertThat(report.json().toString())
        .contains("\"runs\":3,", "\"loads\":" + report.control.loads + ",");
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(names = {"TRAFFIC", "DELETES", "UPDATES", "PERMITS"})
  void trafficSimulation_hundredSeeds_injectEveryKindOfFault(WorldType kind) {
    Simulator simulator = new Simulator(List.of(kind));

    simulator.run(1, 100, 2, () -> false);

    assertThat(simulator.faultCounts().keySet())
        .containsAll(TrafficShape.REDIS_FAULTS)
        .containsAll(TrafficShape.SOURCE_FAULTS);
  }
}
