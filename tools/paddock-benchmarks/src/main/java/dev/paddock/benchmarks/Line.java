/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;

/**
 * One line of the table.
 *
 * @param figure the name of the figure
 * @param what the stable identifier of the row
 * @param label the name of the row in tables
 * @param unit of the two values; empty for a count
 * @param paddock Paddock's value, a median
 * @param bound the bound's, a median; null if there is none
 * @param ratio the median of the pairs' ratios; null without a bound
 * @param min the lowest ratio, or without a bound the lowest value; null if there is one value only
 * @param max the highest
 * @param interval the confidence interval of that median ratio or value; null where min is
 * @param target what is hoped for; null if the figure is reported only
 */
record Line(
    String figure,
    String what,
    String label,
    String unit,
    double paddock,
    @Nullable Double bound,
    @Nullable Double ratio,
    @Nullable Double min,
    @Nullable Double max,
    @Nullable Interval interval,
    @Nullable Target target) {

  boolean missed() {
    return hasVerdict() && Boolean.FALSE.equals(reached());
  }

  /** Whether there is a target, and the samples show on which side of it Paddock is. */
  boolean hasVerdict() {
    return Boolean.TRUE.equals(resolved());
  }

  /** Whether the ratio's interval includes 1. */
  boolean showsNoDifference() {
    return ratio != null
        && interval != null
        && interval.hasWidth()
        && interval.low() <= 1
        && interval.high() >= 1;
  }

  /**
   * False if the target is a ratio within the interval, whichever side the median is on; null if
   * there is no target.
   */
  @JsonProperty
  @Nullable Boolean resolved() {
    if (target == null) {
      return null;
    }
    return target.of() == Target.Of.VALUE
        || interval == null
        || target.isReached(interval.low()) == target.isReached(interval.high());
  }

  /** Whether the median reaches the target; null if there is none. */
  @JsonProperty
  @Nullable Boolean reached() {
    Target hoped = target;
    if (hoped == null) {
      return null;
    }
    Double compared = hoped.of() == Target.Of.RATIO ? ratio : Double.valueOf(paddock);
    if (compared == null) {
      throw new IllegalStateException(figure + " has no baseline to compare with");
    }
    return hoped.isReached(compared);
  }
}
