/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.setup;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

public enum Topology {
  STANDALONE("one server"),
  REPLICAS("a primary with 2 replicas"),
  SENTINEL("a primary with 2 replicas, watched by 3 Sentinels"),
  CLUSTER("a cluster of 3 masters with a replica each");

  private final String description;

  Topology(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }

  public String option() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static List<String> options() {
    return Arrays.stream(values()).map(Topology::option).toList();
  }

  /** Returns the topology with this name, ignoring case, or null. */
  public static @Nullable Topology of(String option) {
    return Arrays.stream(values())
        .filter(each -> each.option().equalsIgnoreCase(option.strip()))
        .findFirst()
        .orElse(null);
  }
}
