/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One row of the source, and the oldest version of it that each process may read. */
final class SourceRow {
  final String key;
  final List<String> tags;
  final VersionOracle oracle = new VersionOracle();
  private final Map<Pod, Long> ownFloors = new HashMap<>();

  SourceRow(String key, String... tags) {
    this.key = key;
    this.tags = List.of(tags);
  }

  String value() {
    return "v" + oracle.version() + "#" + key;
  }

  /** Returns the oldest version that the process's own writes allow, even if Redis missed them. */
  long ownFloor(Pod pod) {
    return ownFloors.getOrDefault(pod, 0L);
  }

  void raiseOwnFloor(Pod pod, VersionOracle.WriteStart write, long version) {
    if (write.rollbacks() == oracle.rollbacks()) {
      ownFloors.merge(pod, version, Math::max);
    }
  }

  void redisRolledBack() {
    oracle.onRollback();
    ownFloors.clear();
  }
}
