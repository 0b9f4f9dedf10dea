/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.models.partitions.ClusterPartitionParser;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Direct connections to the writable servers of a deployment, opened on first use. They are
 * separate from the connections of Paddock's stores. Not thread-safe.
 */
public final class MasterConnections implements AutoCloseable {
  private final Address address;
  private final LettuceServers servers;
  private final Map<String, StatefulRedisConnection<byte[], byte[]>> connections =
      new LinkedHashMap<>();

  public MasterConnections(Address address, Duration timeout) {
    this.address = address;
    this.servers = address.newServers(timeout);
  }

  /** Returns the connection to a server, opening it if necessary. */
  public StatefulRedisConnection<byte[], byte[]> connect(RedisURI uri) {
    String name = LettuceServers.address(uri);
    StatefulRedisConnection<byte[], byte[]> known = connections.get(name);
    if (known != null && known.isOpen()) {
      return known;
    }
    disconnect(uri);
    StatefulRedisConnection<byte[], byte[]> made = servers.connect(uri);
    connections.put(name, made);
    return made;
  }

  /** Closes the connection to a server, if there is one, so that the next use reconnects. */
  public void disconnect(RedisURI uri) {
    StatefulRedisConnection<byte[], byte[]> broken =
        connections.remove(LettuceServers.address(uri));
    if (broken != null) {
      broken.close();
    }
  }

  private StatefulRedisConnection<byte[], byte[]> connectToAny() {
    StoreException failed = null;
    for (RedisURI uri : address.redisUris()) {
      try {
        return connect(uri);
      } catch (StoreException e) {
        failed = e;
      }
    }
    throw failed == null ? StoreFailures.noEffect("no server was specified") : failed;
  }

  public StatefulRedisConnection<byte[], byte[]> forKey(byte[] key) {
    StatefulRedisConnection<byte[], byte[]> entry = connectToAny();
    if (!isCluster(entry)) {
      return entry;
    }
    int slot = entry.sync().clusterKeyslot(key).intValue();
    for (RedisClusterNode node : ClusterPartitionParser.parse(entry.sync().clusterNodes())) {
      if (node.hasSlot(slot)) {
        return node.is(RedisClusterNode.NodeFlag.MYSELF) ? entry : connect(uriOf(node));
      }
    }
    throw StoreFailures.noEffect("no node of the cluster serves the slot of the key");
  }

  /** Returns a connection to every master. Throws if any is unreachable. */
  public List<StatefulRedisConnection<byte[], byte[]>> all() {
    if (address.isRedlock()) {
      return address.redisUris().stream().map(this::connect).toList();
    }
    StatefulRedisConnection<byte[], byte[]> entry = connectToAny();
    if (!isCluster(entry)) {
      return List.of(entry);
    }
    List<StatefulRedisConnection<byte[], byte[]>> all = new ArrayList<>();
    for (RedisClusterNode node : ClusterPartitionParser.parse(entry.sync().clusterNodes())) {
      if (!node.getSlots().isEmpty()) {
        all.add(node.is(RedisClusterNode.NodeFlag.MYSELF) ? entry : connect(uriOf(node)));
      }
    }
    return List.copyOf(all);
  }

  public void warnIfReplica(Terminal terminal) {
    if (!address.isRedlock() && isReplica()) {
      terminal.printError(address + " is a replica and may be out of date; connect to the primary");
    }
  }

  private boolean isReplica() {
    try {
      StatefulRedisConnection<byte[], byte[]> entry = connectToAny();
      return entry.sync().info("replication").contains("role:slave") && !isCluster(entry);
    } catch (StoreException | RedisException e) {
      // Skip the warning. The CLI command may work without INFO, or will report its own error.
      return false;
    }
  }

  private RedisURI uriOf(RedisClusterNode node) {
    if (node.getUri() == null) {
      throw StoreFailures.noEffect("the cluster has no address for master " + node.getNodeId());
    }
    RedisURI first = address.redisUris().get(0);
    return RedisURI.builder()
        .withHost(node.getUri().getHost())
        .withPort(node.getUri().getPort())
        .withSsl(first)
        .withAuthentication(first)
        .build();
  }

  private static boolean isCluster(StatefulRedisConnection<byte[], byte[]> connection) {
    return connection.sync().info("server").contains("_mode:cluster");
  }

  @Override
  public void close() {
    servers.close();
  }
}
