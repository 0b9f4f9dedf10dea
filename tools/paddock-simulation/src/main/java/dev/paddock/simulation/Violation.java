/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.time.Duration;

/** A violated invariant, with a description and the virtual time of the violation. */
record Violation(Invariant invariant, String description, long atNanos) {
  @Override
  public String toString() {
    return invariant
        + " ("
        + invariant.text()
        + "): "
        + description
        + ", after "
        + Duration.ofNanos(atNanos).toMillis()
        + " ms";
  }
}
