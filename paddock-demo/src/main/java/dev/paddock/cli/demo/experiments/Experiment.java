/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** A demo scenario with an expected outcome. */
public interface Experiment {
  /** Returns the name used in {@code --only}, in lowercase with hyphens. */
  String name();

  String summary();

  String expectedOutcome(Settings settings);

  /**
   * Returns the supported topologies. An experiment that supports every topology also runs on a
   * user-supplied Redis, so an experiment that injects server faults must leave at least one out.
   */
  default Set<Topology> topologies() {
    return EnumSet.allOf(Topology.class);
  }

  Set<Strategy> strategies();

  /** Runs the experiment once. Throws {@code DemoException} if a step fails or times out. */
  RunResult run(ExperimentContext context) throws IOException, InterruptedException;

  /** Returns whether the experiment ignores the chosen callers, load time and lease. */
  default boolean hasFixedSettings() {
    return false;
  }

  /** Returns whether the demo runs this experiment, given the names in {@code --only}. */
  default boolean isSelectedBy(List<String> names) {
    return names.isEmpty() || names.contains(name());
  }

  default Settings effectiveSettings(Settings given) {
    return usesConnectionLimit() ? given : given.withUnlimitedSource();
  }

  /**
   * Returns whether the simulated database limits its connections. By default only stampede
   * experiments use the limit, because it would hide the overlapping loads that others look for.
   */
  default boolean usesConnectionLimit() {
    return workload() == Workload.STAMPEDE;
  }

  /** Returns the kind of workload, by which the report groups its rows. */
  default Workload workload() {
    return strategies().isEmpty() ? Workload.LEASES : Workload.FAULTS;
  }
}
