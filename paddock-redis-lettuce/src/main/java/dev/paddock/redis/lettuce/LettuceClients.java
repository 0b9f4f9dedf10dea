/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Stores with clients of their own, on the application's threads and with its options. Unlike a
 * client that is passed to {@code LettuceRedis.using}, these leave a server that hangs and
 * reconnect at most a second apart. Each is shut down with its store.
 *
 * <p>Paddock sets what its behaviour in an outage rests on: reconnecting and its delay, what
 * happens to commands meanwhile, time-outs, socket options, and a periodic refresh of a cluster's
 * topology if there is none. The rest is the application's: TLS, protocol, name resolution,
 * tracing, metrics, its {@code NettyCustomizer}.
 *
 * <p>Immutable and thread-safe.
 */
public final class LettuceClients {
  private final ClientTemplate template;

  private LettuceClients(ClientTemplate template) {
    this.template = template;
  }

  /**
   * Takes the application's settings. Starts nothing yet.
   *
   * @param resources never shut down here, so do that after the stores are closed; null for threads
   *     of each client's own
   * @param options for a cluster they may be {@code ClusterClientOptions}
   * @return the maker of factories
   */
  public static LettuceClients with(@Nullable ClientResources resources, ClientOptions options) {
    return new LettuceClients(new ClientTemplate(resources, requireNonNull(options, "options")));
  }

  /**
   * Keeps values on one primary, as {@link LettuceRedis#connect(RedisURI, ReadFrom)}.
   *
   * @param uri the server, or Sentinels and the name of the primary
   * @param readFrom where values are read
   * @return a factory
   * @throws IllegalArgumentException if the URI names no host
   */
  public StoreFactory connect(RedisURI uri, ReadFrom readFrom) {
    return primary(uri, requireNonNull(readFrom, "readFrom"));
  }

  /**
   * Keeps values on a cluster, as {@link LettuceRedis#connect(Collection)}.
   *
   * @param nodes some of its nodes; credentials and TLS are taken from the first
   * @return a factory
   * @throws IllegalArgumentException if there is no node, or a URI names no host, names Sentinels,
   *     or a database other than 0
   */
  public StoreFactory connect(Collection<RedisURI> nodes) {
    return cluster(nodes);
  }

  /**
   * Keeps leases on one primary.
   *
   * @param uri the server, or Sentinels and the name of the primary
   * @return a factory
   * @throws IllegalArgumentException if the URI names no host
   */
  public LeaseStoreFactory leases(RedisURI uri) {
    return primary(uri, ReadFrom.UPSTREAM).leases(0);
  }

  /**
   * Keeps leases on a cluster.
   *
   * @param nodes as for {@link #connect(Collection)}
   * @return a factory
   * @throws IllegalArgumentException as {@link #connect(Collection)}
   */
  public LeaseStoreFactory leases(Collection<RedisURI> nodes) {
    return cluster(nodes).leases(0);
  }

  private LettuceStoreFactory primary(RedisURI uri, ReadFrom readFrom) {
    return new LettuceStoreFactory(null, template, RedisUris.checked(uri), readFrom);
  }

  private ClusterStoreFactory cluster(Collection<RedisURI> nodes) {
    return new ClusterStoreFactory(null, template, RedisUris.seeds(nodes));
  }
}
