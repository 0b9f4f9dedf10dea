/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.util.Arrays;

/** A 95% confidence interval of a median, with inclusive bounds. */
record Interval(double low, double high) {
  /**
   * Takes the interval from the ranks of the samples, which assumes nothing about their
   * distribution. Up to eight samples give their whole range; below six, that is less than 95%.
   */
  static Interval ofMedian(double... samples) {
    double[] sorted = samples.clone();
    Arrays.sort(sorted);
    int count = sorted.length;
    // The normal approximation of the binomial distribution, with continuity correction.
    int rank = Math.max(1, (int) ((count + 1 - 1.96 * Math.sqrt(count)) / 2));
    return new Interval(sorted[rank - 1], sorted[count - rank]);
  }

  /** Returns whether the samples differed at all. Exact counts and single samples do not. */
  boolean hasWidth() {
    return low < high;
  }
}
