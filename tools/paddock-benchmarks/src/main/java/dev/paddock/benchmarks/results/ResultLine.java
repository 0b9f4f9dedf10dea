/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;

/**
 * The measured result for one {@link Row}.
 *
 * @param unit empty for a count
 * @param paddock the median of Paddock's samples
 * @param baseline the median of the baseline's samples, or null without a baseline
 * @param ratio the median of the paired ratios, or null without paired samples
 * @param min the lowest ratio, or the lowest value without a baseline; null for a single value
 * @param max the highest ratio or value
 * @param interval the confidence interval of the median ratio or value; null for a single value
 */
public record ResultLine(
    String benchmark,
    String label,
    String unit,
    double paddock,
    @Nullable Double baseline,
    @Nullable Double ratio,
    @Nullable Double min,
    @Nullable Double max,
    @Nullable Interval interval,
    @Nullable Target target) {

  public boolean missed() {
    return hasVerdict() && Boolean.FALSE.equals(reached());
  }

  /** Returns whether there is a target, and it is clearly either met or missed. */
  public boolean hasVerdict() {
    return Boolean.TRUE.equals(resolved());
  }

  /** Returns whether the ratio's confidence interval includes 1 and is not a single point. */
  public boolean showsNoDifference() {
    return ratio != null
        && interval != null
        && interval.hasWidth()
        && interval.low() <= 1
        && interval.high() >= 1;
  }

  /**
   * Returns whether the samples are precise enough to judge the target: false if a target ratio
   * lies within the confidence interval, and null if there is no target.
   */
  @JsonProperty
  public @Nullable Boolean resolved() {
    if (target == null) {
      return null;
    }
    return target.of() == Target.Quantity.VALUE
        || interval == null
        || target.isMetBy(interval.low()) == target.isMetBy(interval.high());
  }

  /** Returns whether the median meets the target, or null if there is no target. */
  @JsonProperty
  @Nullable Boolean reached() {
    Target goal = target;
    if (goal == null) {
      return null;
    }
    Double compared = goal.of() == Target.Quantity.RATIO ? ratio : Double.valueOf(paddock);
    if (compared == null) {
      throw new IllegalStateException(benchmark + " has no baseline to compare with");
    }
    return goal.isMetBy(compared);
  }
}
