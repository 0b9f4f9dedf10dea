/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.testkit.internal.ClusterSlots;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The real servers that the in-memory Redis is compared with: one server, or a cluster's masters.
 */
final class RealServers {
  private final List<RedisServerProcess> all;
  private final Map<Integer, RedisServerProcess> owners = new HashMap<>();
  private final @Nullable RedisClusterProcess cluster;
  private final boolean shardedChannels;

  private RealServers(
      List<RedisServerProcess> all,
      @Nullable RedisClusterProcess cluster,
      boolean shardedChannels) {
    this.all = all;
    this.cluster = cluster;
    this.shardedChannels = shardedChannels;
  }

  static RealServers of(RedisServerProcess server, boolean shardedChannels) {
    return new RealServers(List.of(server), null, shardedChannels);
  }

  static RealServers of(RedisClusterProcess cluster) {
    return new RealServers(cluster.masters(), cluster, true);
  }

  boolean isCluster() {
    return cluster != null;
  }

  boolean hasShardedChannels() {
    return shardedChannels;
  }

  List<RedisServerProcess> all() {
    return all;
  }

  /** Returns the server that owns the key. */
  RedisServerProcess ownerOf(byte[] key) {
    return cluster == null
        ? all.get(0)
        : owners.computeIfAbsent(ClusterSlots.of(key), cluster::masterOfSlot);
  }
}
