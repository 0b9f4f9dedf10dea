/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.cli.common.RedisClients;
import dev.paddock.redis.internal.InfoReply;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.sentinel.api.StatefulRedisSentinelConnection;
import io.lettuce.core.sentinel.api.sync.RedisSentinelCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A plain Lettuce connection for the hand-written recipes and for cleanup. Supports standalone
 * servers, Sentinel and Cluster. Thread-safe.
 */
public final class RedisConnection implements AutoCloseable {
  private static final Duration TOPOLOGY_REFRESH_PERIOD = Duration.ofSeconds(5);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Socket options with a long connect timeout, because all workers start together, possibly on few
   * cores.
   */
  private static final SocketOptions SOCKET_OPTIONS =
      SocketOptions.builder().connectTimeout(Duration.ofSeconds(30)).build();

  /** The topology, as detected from the URI and the first server. */
  public enum Kind {
    /** One server; it may have replicas. */
    SERVER,
    /** A primary managed by Sentinel. */
    SENTINEL,
    CLUSTER
  }

  private final Kind kind;
  private final AbstractRedisClient client;
  private final RedisURI uri;
  private final RedisClusterCommands<String, String> commands;

  private RedisConnection(
      Kind kind,
      AbstractRedisClient client,
      RedisURI uri,
      RedisClusterCommands<String, String> commands) {
    this.kind = kind;
    this.client = client;
    this.uri = uri;
    this.commands = commands;
  }

  public static RedisConnection connect(String text) {
    RedisClients clients = RedisAddress.clients(text);
    List<RedisURI> uris = clients.uris();
    ClientOptions options = clients.options().mutate().socketOptions(SOCKET_OPTIONS).build();
    if (uris.size() > 1) {
      return connectToCluster(uris, options);
    }
    RedisURI uri = uris.get(0);
    RedisClient client = RedisClient.create(uri);
    client.setOptions(options);
    try {
      StatefulRedisConnection<String, String> connection = client.connect();
      if (!uri.getSentinels().isEmpty()) {
        return new RedisConnection(Kind.SENTINEL, client, uri, connection.sync());
      }
      if (!info(connection.sync()).contains("_mode:cluster")) {
        return new RedisConnection(Kind.SERVER, client, uri, connection.sync());
      }
    } catch (RuntimeException e) {
      shutDown(client);
      throw e;
    }
    shutDown(client);
    return connectToCluster(uris, options);
  }

  private static RedisConnection connectToCluster(List<RedisURI> nodes, ClientOptions options) {
    RedisClusterClient client = RedisClusterClient.create(nodes);
    try {
      client.setOptions(
          ClusterClientOptions.builder(options)
              .topologyRefreshOptions(
                  ClusterTopologyRefreshOptions.builder()
                      .enablePeriodicRefresh(TOPOLOGY_REFRESH_PERIOD)
                      .build())
              .build());
      return new RedisConnection(Kind.CLUSTER, client, nodes.get(0), client.connect().sync());
    } catch (RuntimeException e) {
      shutDown(client);
      throw e;
    }
  }

  private static String info(RedisClusterCommands<String, String> commands) {
    try {
      return commands.info("server");
    } catch (RedisCommandExecutionException e) {
      // Continue if INFO is denied, because Paddock works without it.
      return "";
    }
  }

  public RedisClusterCommands<String, String> commands() {
    return commands;
  }

  public Kind kind() {
    return kind;
  }

  public String version() {
    return InfoReply.parse(info(commands)).getOrDefault("redis_version", "(unknown version)");
  }

  /**
   * Returns the URIs of the current masters, including credentials.
   *
   * @param withReplicas whether to add the replicas that Sentinel or Cluster could promote
   */
  List<RedisURI> servers(boolean withReplicas) {
    return switch (kind) {
      case SERVER -> List.of(uri);
      case SENTINEL -> serversOfSentinels(withReplicas);
      case CLUSTER -> nodes(withReplicas);
    };
  }

  private List<RedisURI> serversOfSentinels(boolean withReplicas) {
    try (StatefulRedisSentinelConnection<String, String> connection =
        ((RedisClient) client).connectSentinel(uri)) {
      RedisSentinelCommands<String, String> sentinel = connection.sync();
      String name = uri.getSentinelMasterId();
      List<Map<String, String>> found = new ArrayList<>();
      found.add(sentinel.master(name));
      if (withReplicas) {
        found.addAll(sentinel.replicas(name));
      }
      return found.stream()
          .map(each ->
              RedisURI.builder()
                  .withHost(String.valueOf(each.get("ip")))
                  .withPort(Integer.parseInt(String.valueOf(each.get("port"))))
                  .withSsl(uri)
                  .withAuthentication(uri)
                  .build())
          .toList();
    }
  }

  private List<RedisURI> nodes(boolean withReplicas) {
    RedisClusterClient cluster = (RedisClusterClient) client;
    cluster.refreshPartitions();
    return cluster.getPartitions().stream()
        .filter(node -> withReplicas || !node.getSlots().isEmpty())
        .map(RedisClusterNode::getUri)
        .toList();
  }

  private static void shutDown(AbstractRedisClient client) {
    client.shutdown(Duration.ZERO, SHUTDOWN_TIMEOUT);
  }

  @Override
  public void close() {
    shutDown(client);
  }
}
