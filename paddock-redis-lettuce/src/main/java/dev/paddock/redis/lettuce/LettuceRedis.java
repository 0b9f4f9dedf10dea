/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.lettuce.internal.client.ClientTemplate;
import dev.paddock.redis.lettuce.internal.client.ClusterStoreFactory;
import dev.paddock.redis.lettuce.internal.client.LettuceStoreFactory;
import dev.paddock.redis.lettuce.internal.client.RedisUris;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import java.util.Collection;
import java.util.List;

/**
 * Connects Paddock to Redis (6.0 or later) or Valkey (7.2 or later) through Lettuce.
 *
 * <pre>{@code
 * Paddock paddock = Paddock.newBuilder().store(LettuceRedis.connect("redis://localhost")).build();
 * LeaseLock lock = LeaseLock.newBuilder().store(LettuceRedis.leases("redis://localhost")).build();
 * }</pre>
 *
 * <p>Each method returns a factory, which connects when {@link dev.paddock.Paddock.Builder#build()}
 * opens it. Factories are reusable and thread-safe, and their {@code toString} shows no
 * credentials.
 *
 * <p>A store uses one connection for commands, and opens one for pub/sub when it first needs it. On
 * a Redis Cluster it has both for each primary in use, and one or two more for the whole cluster.
 *
 * <p><b>Outages.</b> For one command timeout after a connection is lost, commands wait for the
 * reconnect. After that they fail immediately. Paddock tries to reconnect at least once a second.
 * The application's own client reconnects at its {@code reconnectDelay}, by default up to 30
 * seconds, and stays connected to a frozen server. {@link LettuceClients} shares the application's
 * threads and options without those drawbacks.
 *
 * <p><b>Sentinel.</b> A URI may name Sentinels instead of a server. Paddock keeps a connection to
 * each Sentinel, and switches within a second when they report a new primary. If the server turns
 * out to be a replica, Paddock holds commands back for two seconds. A failover loses the writes
 * that were not yet replicated, including invalidations.
 *
 * <p><b>Reads from replicas.</b> A {@link ReadFrom} other than {@link ReadFrom#UPSTREAM} applies to
 * reads of values; all other commands go to the primary. A read that starts after {@code
 * invalidate} or {@code put} has returned may then see the older value, for as long as the replica
 * lags. If a replica fails or is silent for half a command timeout, Paddock reads from the primary.
 * Without Sentinels, it does not notice replicas that are added later.
 */
public final class LettuceRedis {

  private LettuceRedis() {}

  /**
   * Uses the application's own client, with the client's own options, and reads from the primary.
   * The client is never shut down; only the connections made here are closed.
   *
   * @param client the client; auto-reconnect must be on
   * @param uri the server, or Sentinels and the name of the primary; supplies the database,
   *     credentials and TLS settings, while {@link dev.paddock.Paddock.Builder#connectTimeout}
   *     replaces its timeout
   * @throws IllegalArgumentException if the URI names no host, or auto-reconnect is off
   */
  public static StoreFactory using(RedisClient client, RedisURI uri) {
    return using(client, uri, ReadFrom.UPSTREAM);
  }

  /**
   * Uses the application's own client, with the client's own options. The client is never shut
   * down; only the connections made here are closed.
   *
   * @param client the client; auto-reconnect must be on
   * @param uri the server, or Sentinels and the name of the primary; supplies the database,
   *     credentials and TLS settings, while {@link dev.paddock.Paddock.Builder#connectTimeout}
   *     replaces its timeout
   * @param readFrom where values are read; replicas may return stale values
   * @throws IllegalArgumentException if the URI names no host, or auto-reconnect is off
   */
  public static StoreFactory using(RedisClient client, RedisURI uri, ReadFrom readFrom) {
    requireNonNull(client, "client");
    requireNonNull(readFrom, "readFrom");
    requireAutoReconnect(client.getOptions());
    return new LettuceStoreFactory(client, RedisUris.validatedCopy(uri), readFrom);
  }

  private static void requireAutoReconnect(ClientOptions options) {
    if (!options.isAutoReconnect()) {
      throw new IllegalArgumentException(
          "the client has auto-reconnect switched off, so that a lost connection would stay"
              + " lost: set ClientOptions.builder().autoReconnect(true)");
    }
  }

  /**
   * Uses the application's own client of a Redis Cluster, with the client's own options. The client
   * is never shut down; only the connections made here are closed. If a reply shows that the
   * client's topology is outdated, Paddock refreshes it.
   *
   * @param client the client; auto-reconnect must be on
   * @throws IllegalArgumentException if auto-reconnect is off
   */
  public static StoreFactory using(RedisClusterClient client) {
    requireNonNull(client, "client");
    requireAutoReconnect(client.getOptions());
    return new ClusterStoreFactory(client, List.of());
  }

  /**
   * Connects a cache to a Redis Cluster with a new client, which is shut down with the store.
   *
   * @param nodes seed nodes; user, password, TLS and client name are taken from the first
   * @throws IllegalArgumentException if there is no node, or a URI names no host, names Sentinels,
   *     or a database other than 0
   */
  public static StoreFactory connect(Collection<RedisURI> nodes) {
    return new ClusterStoreFactory(null, RedisUris.validatedSeedCopies(nodes));
  }

  /**
   * Connects a cache with a new client, which is shut down with the store. Reads from the primary.
   *
   * @param uri the server, or Sentinels and the name of the primary; supplies the database,
   *     credentials and TLS settings, while {@link dev.paddock.Paddock.Builder#connectTimeout}
   *     replaces its timeout
   * @throws IllegalArgumentException if the URI names no host
   */
  public static StoreFactory connect(RedisURI uri) {
    return connect(uri, ReadFrom.UPSTREAM);
  }

  /**
   * Connects a cache with a new client, which is shut down with the store.
   *
   * @param uri the server, or Sentinels and the name of the primary; supplies the database,
   *     credentials and TLS settings, while {@link dev.paddock.Paddock.Builder#connectTimeout}
   *     replaces its timeout
   * @param readFrom where values are read; replicas may return stale values
   * @throws IllegalArgumentException if the URI names no host
   */
  public static StoreFactory connect(RedisURI uri, ReadFrom readFrom) {
    requireNonNull(readFrom, "readFrom");
    return new LettuceStoreFactory(null, RedisUris.validatedCopy(uri), readFrom);
  }

  /**
   * Connects a cache with a new client, which is shut down with the store. Reads from the primary.
   *
   * @param uri {@code redis://user:password@host:6379/0}, or {@code rediss://} for TLS. User,
   *     password, port and database may be left out ({@code :password@} is the default user).
   *     Special characters of user and password are percent-encoded. Parameters: {@code clientName}
   *     and {@code verifyPeer} ({@code FULL}, {@code CA} or {@code NONE}; {@code FULL} by default).
   *     Several hosts, {@code redis://host:6379,host:6379}, are seed nodes of a Redis Cluster; a
   *     single seed node works too. For Sentinels, use {@code
   *     redis-sentinel://user:password@host1:26379,host2:26379/0#name} (or {@code
   *     rediss-sentinel://} for TLS to all servers). The user and password apply only to the
   *     primary. If the Sentinels need a password, pass a {@link RedisURI}
   * @throws IllegalArgumentException if the URI is malformed; the message never contains
   *     credentials
   */
  public static StoreFactory connect(String uri) {
    return connect(uri, ReadFrom.UPSTREAM);
  }

  /**
   * Connects a cache with a new client, which is shut down with the store.
   *
   * @param uri as for {@link #connect(String)}
   * @param readFrom where values are read; replicas may return stale values
   * @throws IllegalArgumentException if the URI is malformed (the message never contains
   *     credentials), or combines a cluster with reads from replicas
   */
  @SuppressWarnings("ReferenceEquality") // ReadFrom's constants are singletons.
  public static StoreFactory connect(String uri, ReadFrom readFrom) {
    requireNonNull(readFrom, "readFrom");
    if (!RedisUriText.listsClusterSeeds(uri)) {
      return new LettuceStoreFactory(null, RedisUris.parse(uri), readFrom);
    }
    if (readFrom != ReadFrom.UPSTREAM) {
      throw new IllegalArgumentException(
          "a cluster is read only from its primaries: leave out readFrom");
    }
    return new ClusterStoreFactory(null, RedisUris.parseSeedList(uri));
  }

  /**
   * Connects a lock to a server, Sentinels or a cluster, with a new client that is shut down with
   * the store.
   *
   * @param uri as for {@link #connect(String)}
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI is malformed; the message never contains
   *     credentials
   */
  public static LeaseStoreFactory leases(String uri) {
    return RedisUriText.listsClusterSeeds(uri)
        ? new ClusterStoreFactory(null, RedisUris.parseSeedList(uri)).leaseStoreFactory(0)
        : leases(RedisUris.parse(uri));
  }

  /**
   * Connects a lock to a server or Sentinels, with a new client that is shut down with the store.
   *
   * @param uri as for {@link #connect(RedisURI)}
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI names no host
   */
  public static LeaseStoreFactory leases(RedisURI uri) {
    return new LettuceStoreFactory(null, RedisUris.validatedCopy(uri), ReadFrom.UPSTREAM)
        .leaseStoreFactory(0);
  }

  /**
   * Connects a lock whose leases are granted and extended only once replicas have acknowledged
   * them. Waiting for the replicas adds up to half a command timeout to each attempt. See {@link
   * dev.paddock.redis.internal.store.RedisLeaseStore} for the guarantees.
   *
   * @param uri as for {@link #connect(String)}; a cluster is not supported
   * @param replicas how many replicas have to acknowledge; at least 1
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI is malformed (the message never contains
   *     credentials) or names nodes of a cluster, or {@code replicas} is less than 1
   */
  public static LeaseStoreFactory leasesAcknowledgedBy(int replicas, String uri) {
    if (replicas < 1) {
      throw new IllegalArgumentException(
          "the number of replicas must be at least 1, is " + replicas);
    }
    if (RedisUriText.listsClusterSeeds(uri)) {
      throw new IllegalArgumentException("leases on a Redis Cluster can't wait for replicas");
    }
    return new LettuceStoreFactory(null, RedisUris.parse(uri), ReadFrom.UPSTREAM)
        .leaseStoreFactory(replicas);
  }

  /**
   * Connects a lock with the application's own client, which is never shut down.
   *
   * @param client as for {@link #using(RedisClient, RedisURI)}
   * @param uri as for {@link #using(RedisClient, RedisURI)}
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI names no host, or auto-reconnect is off
   */
  public static LeaseStoreFactory leasesUsing(RedisClient client, RedisURI uri) {
    requireNonNull(client, "client");
    requireAutoReconnect(client.getOptions());
    return new LettuceStoreFactory(client, RedisUris.validatedCopy(uri), ReadFrom.UPSTREAM)
        .leaseStoreFactory(0);
  }

  /**
   * Connects a lock to a Redis Cluster with the application's own client, which is never shut down.
   *
   * @param client as for {@link #using(RedisClusterClient)}
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if auto-reconnect is off
   */
  public static LeaseStoreFactory leasesUsing(RedisClusterClient client) {
    requireNonNull(client, "client");
    requireAutoReconnect(client.getOptions());
    return new ClusterStoreFactory(client, List.of()).leaseStoreFactory(0);
  }

  /**
   * Connects a lock to a quorum of independent servers (Redlock).
   *
   * @param uri {@code redlock://user:password@host1:6379,host2:6379,host3:6379/0}, or {@code
   *     redlocks://} for TLS: user, password, database and parameters as for {@link
   *     #connect(String)}, the same for all servers
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI is malformed, or names fewer than 3 servers; the
   *     message never contains credentials
   */
  public static LettuceRedlock redlock(String uri) {
    return redlock(RedisUris.parseRedlock(uri));
  }

  /**
   * Connects a lock to a quorum of independent servers (Redlock).
   *
   * @param uris one for each server, as for {@link #connect(String)}, without Sentinels or lists
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if a URI is malformed, or there are fewer than 3; the message
   *     never contains credentials
   */
  public static LettuceRedlock redlock(Collection<String> uris) {
    return redlock(uris.stream().map(RedisUris::parse).toList());
  }

  /**
   * Connects a lock to a quorum of independent servers (Redlock).
   *
   * @param uris one for each server, without Sentinels; their timeouts are ignored
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if a URI names no host, or there are fewer than 3
   */
  public static LettuceRedlock redlock(List<RedisURI> uris) {
    return new LettuceClients(ClientTemplate.DEFAULT).redlock(uris);
  }
}
