/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

/**
 * Whether an experiment had its expected outcome.
 *
 * @param explainedByStall whether a stalled process could explain the failure, such as an extra
 *     load after a lost lease; never true for an outdated value
 * @param observed a description of what happened
 */
public record Verdict(boolean met, boolean explainedByStall, String observed) {
  public Verdict(boolean met, String observed) {
    this(met, false, observed);
  }
}
