/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import dev.paddock.benchmarks.Benchmark;
import org.jspecify.annotations.Nullable;

/**
 * The definition of one result.
 *
 * @param label the name in tables, charts and JSON, which is unique within the benchmark
 * @param unit empty for a count
 * @param target null if the result is only reported
 */
public record Row(Benchmark benchmark, String label, String unit, @Nullable Target target) {
  public ResultLine of(Pairs pairs) {
    return line(
        pairs.paddockMedian(),
        pairs.baselineMedian(),
        pairs.ratio(),
        pairs.minRatio(),
        pairs.maxRatio(),
        pairs.interval());
  }

  /** Summarizes samples that have no baseline. */
  public ResultLine of(double... values) {
    return values.length == 1
        ? line(values[0], null, null, null, null, null)
        : line(
            Pairs.median(values),
            null,
            null,
            Pairs.quantile(Double.MIN_VALUE, values),
            Pairs.quantile(1, values),
            Interval.ofMedian(values));
  }

  /** Reports two counts without a ratio, because either may be zero. */
  public ResultLine ofCounts(double paddock, double baseline) {
    return line(paddock, baseline, null, null, null, null);
  }

  public String fullName() {
    return benchmark.title() + ": " + label;
  }

  public boolean matches(ResultLine line) {
    return benchmark.title().equals(line.benchmark()) && label.equals(line.label());
  }

  private ResultLine line(
      double paddock,
      @Nullable Double baseline,
      @Nullable Double ratio,
      @Nullable Double min,
      @Nullable Double max,
      @Nullable Interval interval) {
    return new ResultLine(
        benchmark.title(), label, unit, paddock, baseline, ratio, min, max, interval, target);
  }
}
