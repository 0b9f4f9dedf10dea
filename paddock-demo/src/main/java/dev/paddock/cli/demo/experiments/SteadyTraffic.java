/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import java.util.List;
import java.util.Set;

/**
 * An experiment in which reads arrive at a fixed rate. It has a control variant, which runs without
 * the feature under test.
 */
interface SteadyTraffic extends Experiment {
  int DURATION_SECONDS = 11;
  long LOAD_MILLIS = 200;
  long LEASE_MILLIS = 1000;

  /** Returns the name that selects both the experiment and its control. */
  String baseName();

  boolean control();

  /** Returns the number of callers in each process. */
  int callers();

  Strategy strategy();

  @Override
  default Set<Strategy> strategies() {
    return Set.of(strategy());
  }

  @Override
  default String name() {
    return control() ? baseName() + "-control" : baseName();
  }

  @Override
  default boolean hasFixedSettings() {
    return true;
  }

  @Override
  default boolean isSelectedBy(List<String> names) {
    return names.contains(baseName()) || names.contains(name());
  }

  @Override
  default Settings effectiveSettings(Settings given) {
    return given.withFixedSizes(given.processes(), callers(), LOAD_MILLIS, LEASE_MILLIS);
  }
}
