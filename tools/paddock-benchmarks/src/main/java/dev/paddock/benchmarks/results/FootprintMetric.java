/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import dev.paddock.benchmarks.Benchmark;

/** What the {@code footprint} benchmark measures in each application. */
public enum FootprintMetric {
  CPU("CPU time until the first answer", "ms"),
  CLASSES("Loaded classes", ""),
  THREADS("Threads", ""),
  RESIDENT_MEMORY("Resident memory", "MiB"),
  SERIES("Prometheus series of Paddock", "");

  private final String label;
  private final String unit;

  FootprintMetric(String label, String unit) {
    this.label = label;
    this.unit = unit;
  }

  public String label() {
    return label;
  }

  /** Returns the row of an application that only adds the dependency. */
  public Row row() {
    return new Row(Benchmark.FOOTPRINT, label, unit, null);
  }

  public Row rowWithLockAndNearCache() {
    return new Row(Benchmark.FOOTPRINT, label + ", with a lock and a near cache", unit, null);
  }
}
