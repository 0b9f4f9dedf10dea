/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import org.jspecify.annotations.Nullable;

/**
 * How large the demo is.
 *
 * @param processes how many worker processes
 * @param callers how many callers in each of them
 * @param loadMillis how long the aggregation takes
 * @param leaseMillis length of leases and locks
 * @param repeat how often each experiment is run
 * @param redisUri where Redis is; null to start servers
 * @param topology how servers that are started are arranged
 * @param sourceConnections how many loads each process can run concurrently; 0 for no limit
 */
record Settings(
    int processes,
    int callers,
    long loadMillis,
    long leaseMillis,
    int repeat,
    @Nullable String redisUri,
    Topology topology,
    int sourceConnections) {
  static final int SOURCE_CONNECTIONS_MAX = 200;

  /**
   * Returns how many callers there are in all processes.
   *
   * @return their number
   */
  int allCallers() {
    return processes * callers;
  }

  Settings withFixedSizes(int fleetSize, int callersEach, long load, long lease) {
    return new Settings(fleetSize, callersEach, load, lease, repeat, redisUri, topology, 0);
  }

  Settings withUnlimitedSource() {
    return new Settings(processes, callers, loadMillis, leaseMillis, repeat, redisUri, topology, 0);
  }

  /** Returns how long the last caller waits for a connection if every caller loads. */
  long longestQueueMillis() {
    return sourceConnections == 0 ? 0 : (callers - 1) / sourceConnections * loadMillis;
  }
}
