/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.setup;

import org.jspecify.annotations.Nullable;

/**
 * The demo's options.
 *
 * @param callers the number of callers in each process
 * @param leaseMillis the duration of leases and locks
 * @param repeat the number of runs per experiment
 * @param redisUri the user's Redis, or null to start servers with the given topology
 * @param sourceConnections the maximum number of concurrent loads per process; 0 for no limit
 */
public record Settings(
    int processes,
    int callers,
    long loadMillis,
    long leaseMillis,
    int repeat,
    @Nullable String redisUri,
    Topology topology,
    int sourceConnections) {
  public static final int SOURCE_CONNECTIONS_MAX = 200;

  public int totalCallers() {
    return processes * callers;
  }

  public Settings withFixedSizes(int fleetSize, int callersEach, long load, long lease) {
    return new Settings(fleetSize, callersEach, load, lease, repeat, redisUri, topology, 0);
  }

  public Settings withUnlimitedSource() {
    return new Settings(processes, callers, loadMillis, leaseMillis, repeat, redisUri, topology, 0);
  }

  /** Returns how long the last caller waits for a connection if every caller loads. */
  public long longestQueueMillis() {
    return sourceConnections == 0 ? 0 : (callers - 1) / sourceConnections * loadMillis;
  }
}
