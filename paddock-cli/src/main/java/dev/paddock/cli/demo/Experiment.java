/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** One experiment: what is expected, how it is carried out, what came of it. */
interface Experiment {
  /**
   * Returns its name.
   *
   * @return lower case, with hyphens
   */
  String name();

  /**
   * Says what is done, for the table and the progress.
   *
   * @return half a sentence
   */
  String summary();

  /**
   * Says what should come of it.
   *
   * @param settings the sizes
   * @return in words and numbers
   */
  String expected(Settings settings);

  /**
   * Returns on which of the demo's own servers it can be carried out. On those of somebody else, to
   * which no harm may be done, it is if it can be on all of these.
   *
   * @return the topologies
   */
  default Set<Topology> topologies() {
    return EnumSet.allOf(Topology.class);
  }

  /**
   * Returns how its callers read.
   *
   * @return all the ways that occur
   */
  Set<Strategy> strategies();

  /**
   * Carries it out once.
   *
   * @param stage the processes and Redis
   * @return what came of it
   * @throws DemoException if something did not happen in time, or broke
   * @throws IOException if a process can't be reached
   * @throws InterruptedException if the thread was interrupted
   */
  Finding run(Stage stage) throws IOException, InterruptedException;

  /** Returns whether it ignores the chosen callers, load time and lease. */
  default boolean hasFixedSizes() {
    return false;
  }

  /** Returns whether the demo runs it, given the names in {@code --only}. */
  default boolean isSelectedBy(List<String> names) {
    return names.isEmpty() || names.contains(name());
  }

  /** Returns the sizes that it runs with, given those that the user chose. */
  default Settings sizes(Settings given) {
    return limitsSource() ? given : given.withUnlimitedSource();
  }

  /**
   * Returns whether the limit on source connections applies. The other experiments look for
   * overlapping loads, which the limit would hide.
   */
  default boolean limitsSource() {
    return workload() == Workload.HERD;
  }

  /** Returns the workload, under whose heading the result is shown. */
  default Workload workload() {
    return strategies().isEmpty() ? Workload.LEASES : Workload.FAULTS;
  }
}
