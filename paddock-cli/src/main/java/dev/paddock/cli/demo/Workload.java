/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

/** What callers do in an experiment, which decides whether two results can be compared. */
enum Workload {
  HERD("Cache stampede", "One key expires and every caller reads it once, all at the same moment."),
  FAULTS(
      "Faults",
      "Callers read one key while a fault is injected. Each experiment has a"
          + " different fault."),
  CONTENTION(
      "Lock contention (different workload)",
      "No cache: callers keep asking for one lock for "
          + UnsharedLoads.LOADS_LONG
          + " load times, and every holder loads. Compare these only with each other."),
  LEASES("Distributed locks", "No cache and no loads: a lease is held while servers fail."),
  COLD_START(
      "Cold start",
      ColdStart.CALLERS
          + " callers in each process read "
          + ColdStart.KEYS
          + " different uncached keys in all. A load takes "
          + ColdStart.LOAD_MILLIS
          + " ms. The limit is "
          + ColdStart.LIMIT
          + " concurrent loads: per process in the control, otherwise fleet-wide with a "
          + ColdStart.LEASE_MILLIS / 1000
          + " s lease.");

  final String title;
  final String description;

  Workload(String title, String description) {
    this.title = title;
    this.description = description;
  }
}
