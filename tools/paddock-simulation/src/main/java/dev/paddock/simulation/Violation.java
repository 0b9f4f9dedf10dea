/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.time.Duration;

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
