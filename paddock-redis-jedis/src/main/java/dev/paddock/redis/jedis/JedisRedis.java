/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.RedisAddress;
import java.util.Collection;
import java.util.List;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisClient;

/**
 * Connects Paddock to Redis (6.0 or later) or Valkey (7.2 or later) through Jedis.
 *
 * <pre>{@code
 * JedisStore redis = JedisRedis.connect("redis://localhost");
 * Paddock paddock = Paddock.newBuilder().store(redis).build();
 * LeaseLock lock = LeaseLock.newBuilder().store(redis.leases()).build();
 * }</pre>
 *
 * <p>Each method returns a factory, which connects when {@link dev.paddock.Paddock.Builder#build()}
 * opens it. Factories are reusable and thread-safe, and their {@code toString} shows no
 * credentials.
 *
 * <p>{@link dev.paddock.Cache#get} reads on the calling thread if a pooled connection is idle, and
 * then notices an interrupt only after the reply or the command timeout. Asynchronous calls, loads
 * and renewals use the store's worker threads. Pub/sub uses separate connections, which are opened
 * on demand.
 *
 * <p>For one command timeout after the first failed connect, commands keep trying to reconnect.
 * After that they fail immediately, except for an occasional one that tries to connect.
 */
public final class JedisRedis {
  private JedisRedis() {}

  /**
   * Connects to the server, Sentinels or cluster that a URI names.
   *
   * @param uri {@code redis://user:password@host:6379/0}, or {@code rediss://} for TLS.
   *     Percent-encode special characters in the user and password. The query parameters are {@code
   *     clientName} and {@code verifyPeer} (FULL by default, CA or NONE). Several hosts, {@code
   *     redis://host1:6379,host2:6379}, are nodes of a cluster; a single cluster node works too.
   *     {@code redis-sentinel://host1:26379,host2:26379/0#name} asks Sentinels for the primary of
   *     that name; the user and password apply only to the primary
   * @throws IllegalArgumentException if the URI is malformed; the message never contains
   *     credentials
   */
  public static JedisStore connect(String uri) {
    JedisVersion.requireSupported();
    return JedisStore.of(RedisTarget.parse(uri));
  }

  /**
   * Connects to a server or cluster with the application's settings.
   *
   * @param server the server, or a node of a cluster
   * @param config user, password or their provider, database, TLS and client name; {@link
   *     dev.paddock.Paddock.Builder#connectTimeout} and {@link
   *     dev.paddock.Paddock.Builder#commandTimeout} replace its timeouts
   */
  public static JedisStore connect(HostAndPort server, JedisClientConfig config) {
    JedisVersion.requireSupported();
    requireNonNull(server, "server");
    requireNonNull(config, "config");
    return JedisStore.of(new RedisTarget(List.of(server), null, false, config, config));
  }

  /**
   * Connects to the primary that Sentinels name, with the application's settings.
   *
   * @param primary the primary's name in the Sentinels' configuration
   * @param sentinels the address of at least one Sentinel
   * @param config as for {@link #connect(HostAndPort, JedisClientConfig)}
   * @param sentinelConfig the settings for connecting to the Sentinels
   * @throws IllegalArgumentException if there is no Sentinel, or no name
   */
  public static JedisStore connectSentinels(
      String primary,
      Collection<HostAndPort> sentinels,
      JedisClientConfig config,
      JedisClientConfig sentinelConfig) {
    JedisVersion.requireSupported();
    requireNonNull(config, "config");
    requireNonNull(sentinelConfig, "sentinelConfig");
    if (primary.isEmpty() || sentinels.isEmpty()) {
      throw new IllegalArgumentException("name the primary and at least one Sentinel");
    }
    return JedisStore.of(
        new RedisTarget(List.copyOf(sentinels), primary, false, config, sentinelConfig));
  }

  /**
   * Connects to a cluster with the application's settings.
   *
   * @param nodes seed nodes
   * @param config as for {@link #connect(HostAndPort, JedisClientConfig)}, without a database
   * @throws IllegalArgumentException if there is no node, or a database other than 0
   */
  public static JedisStore connectCluster(Collection<HostAndPort> nodes, JedisClientConfig config) {
    JedisVersion.requireSupported();
    requireNonNull(config, "config");
    if (nodes.isEmpty()) {
      throw new IllegalArgumentException("specify at least one cluster node");
    }
    if (config.getDatabase() != 0) {
      throw new IllegalArgumentException(RedisAddress.CLUSTER_DATABASE_MESSAGE);
    }
    return JedisStore.of(new RedisTarget(List.copyOf(nodes), null, true, config, config));
  }

  /**
   * Borrows connections from the application's client, which Paddock never closes. With the same
   * settings, Paddock opens one more connection for pub/sub, and up to four for locks.
   *
   * @param client the client; a borrowed connection uses Paddock's command timeout
   */
  public static JedisStore using(RedisClient client) {
    return JedisStore.of(requireNonNull(client, "client").getPool());
  }
}
