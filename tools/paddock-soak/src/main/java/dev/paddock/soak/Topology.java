/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

enum Topology {
  SINGLE("a primary, two replicas and three Sentinels"),
  REDLOCK("five independent masters"),
  CLUSTER("a cluster of three masters with a replica each");

  private final String description;

  Topology(String description) {
    this.description = description;
  }

  String optionValue() {
    return name().toLowerCase(Locale.ROOT);
  }

  String description() {
    return description;
  }

  /** Returns whether the topology can store cached values. A Redlock holds only leases. */
  boolean supportsCaches() {
    return this != REDLOCK;
  }

  /** Parses {@code --topology}. Returns null for an unknown name. */
  static @Nullable List<Topology> of(String option) {
    if (option.equals("all")) {
      return List.of(values());
    }
    return Arrays.stream(values())
        .filter(each -> each.optionValue().equals(option))
        .findFirst()
        .map(List::of)
        .orElse(null);
  }
}
