/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.math.BigDecimal;

/** An inclusive limit that a result should meet. */
record Target(Of of, Sense sense, double limit) {
  /** The quantity that is compared with the limit. */
  enum Of {
    /** Paddock's own value. */
    VALUE,
    /** Paddock's value divided by the baseline's. */
    RATIO
  }

  enum Sense {
    AT_MOST,
    AT_LEAST
  }

  static Target ratioAtMost(double limit) {
    return new Target(Of.RATIO, Sense.AT_MOST, limit);
  }

  static Target ratioAtLeast(double limit) {
    return new Target(Of.RATIO, Sense.AT_LEAST, limit);
  }

  static Target atMost(double limit) {
    return new Target(Of.VALUE, Sense.AT_MOST, limit);
  }

  boolean isReached(double value) {
    return sense == Sense.AT_MOST ? value <= limit : value >= limit;
  }

  @Override
  public String toString() {
    return (of == Of.RATIO ? "ratio " : "") + (sense == Sense.AT_MOST ? "<= " : ">= ") + number();
  }

  /** Returns the short form for the documentation, such as ≤1.2× for a ratio. */
  String symbol() {
    return (sense == Sense.AT_MOST ? "≤" : "≥") + number() + (of == Of.RATIO ? "×" : "");
  }

  private String number() {
    return BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
  }
}
