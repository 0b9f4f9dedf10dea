/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.setup.CacheSpec;

/** The traffic pattern of an experiment. Only results with the same workload are comparable. */
public enum Workload {
  STAMPEDE(
      "Cache stampede", "One key expires and every caller reads it once, all at the same moment."),
  FAULTS(
      "Faults",
      "Callers read one key while a fault is injected. Each experiment has a"
          + " different fault."),
  CONTENTION(
      "Lock contention (different workload)",
      "No cache: callers keep asking for one lock for "
          + LockContention.DURATION_IN_LOAD_TIMES
          + " load times, and every holder loads. Compare these only with each other."),
  LEASES("Distributed locks", "No cache and no loads: a lease is held while servers fail."),
  HOT_KEY(
      "Hot key",
      "Each process reads one key "
          + EarlyRefresh.READS_PER_SECOND
          + " times per second for "
          + SteadyTraffic.DURATION_SECONDS
          + " s. Its TTL is "
          + CacheSpec.SHORT_TIME_TO_LIVE_MILLIS / 1000
          + " s, and a load takes "
          + SteadyTraffic.LOAD_MILLIS
          + " ms."),
  OVERLOAD(
      "Overloaded source",
      "Each process reads one missing key "
          + Overload.READS_PER_SECOND
          + " times per second for "
          + SteadyTraffic.DURATION_SECONDS
          + " s, and the source stalls for the first "
          + Overload.STALL_SECONDS
          + " s. A query takes "
          + SteadyTraffic.LOAD_MILLIS
          + " ms alone, shares the source with all others, and times out after "
          + Overload.QUERY_TIMEOUT_MILLIS / 1000
          + " s."),
  COLD_START(
      "Cold start",
      ColdStart.CALLERS_PER_PROCESS
          + " callers in each process read "
          + ColdStart.KEY_COUNT
          + " different uncached keys in all. A load takes "
          + ColdStart.LOAD_MILLIS
          + " ms. The limit is "
          + CacheSpec.LOAD_LIMIT
          + " concurrent loads: per process in the control, otherwise fleet-wide with a "
          + ColdStart.LEASE_MILLIS / 1000
          + " s lease.");

  public final String title;
  public final String description;

  Workload(String title, String description) {
    this.title = title;
    this.description = description;
  }
}
