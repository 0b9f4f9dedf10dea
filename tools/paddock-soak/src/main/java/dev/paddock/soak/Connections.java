/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.redis.lettuce.LettuceRedis;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.internal.HostAndPort;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DnsResolver;
import io.lettuce.core.resource.MappingSocketAddressResolver;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A worker's connections to Redis. A worker with its own fault proxies gives Paddock a Lettuce
 * client that routes through them. Other workers let Paddock create its clients.
 */
final class Connections implements AutoCloseable {
  /** A long timeout, because all workers start together, possibly on few cores. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration TOPOLOGY_REFRESH_PERIOD = Duration.ofSeconds(2);

  private final Instruction.Init init;
  private final @Nullable ClientResources resources;
  private final @Nullable AbstractRedisClient client;

  Connections(Instruction.Init init) {
    this.init = init;
    silenceLettuce();
    if (init.proxyPorts().isEmpty()) {
      resources = null;
      client = null;
      return;
    }
    ClientResources shared =
        ClientResources.builder()
            .socketAddressResolver(
                MappingSocketAddressResolver.create(
                    DnsResolver.unresolved(), address -> proxyAddress(address, init.proxyPorts())))
            .build();
    resources = shared;
    client =
        init.topology() == Topology.CLUSTER
            ? clusterClient(shared, init.uris())
            : standaloneClient(shared);
  }

  /** Turns off Lettuce's logging, because the soak test breaks connections on purpose. */
  static void silenceLettuce() {
    if (LoggerFactory.getLogger("io.lettuce") instanceof Logger logger) {
      logger.setLevel(Level.OFF);
    }
  }

  private static HostAndPort proxyAddress(HostAndPort address, Map<Integer, Integer> proxyPorts) {
    Integer port = proxyPorts.get(address.getPort());
    return port == null ? address : HostAndPort.of("127.0.0.1", port);
  }

  private static RedisClient standaloneClient(ClientResources resources) {
    RedisClient client = RedisClient.create(resources);
    client.setOptions(
        ClientOptions.builder()
            .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
            .build());
    return client;
  }

  private static RedisClusterClient clusterClient(ClientResources resources, List<String> uris) {
    List<RedisURI> nodes =
        uris.stream()
            .flatMap(uri -> Arrays.stream(uri.replace("redis://", "").split(",", -1)))
            .map(node -> RedisURI.create("redis://" + node))
            .toList();
    RedisClusterClient client = RedisClusterClient.create(resources, nodes);
    client.setOptions(
        ClusterClientOptions.builder()
            .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
            .topologyRefreshOptions(
                ClusterTopologyRefreshOptions.builder()
                    .enablePeriodicRefresh(TOPOLOGY_REFRESH_PERIOD)
                    .build())
            .build());
    return client;
  }

  Paddock newPaddock(PaddockListener listener) {
    Paddock.Builder builder = Paddock.newBuilder();
    if (client instanceof RedisClusterClient cluster) {
      builder.store(LettuceRedis.using(cluster));
    } else if (client instanceof RedisClient standalone) {
      builder.store(LettuceRedis.using(standalone, RedisURI.create(init.uris().get(0))));
    } else {
      builder.store(init.uris().get(0));
    }
    return builder
        .connectTimeout(CONNECT_TIMEOUT)
        .commandTimeout(Parameters.COMMAND_TIMEOUT)
        .listener(listener)
        .build();
  }

  LeaseLock newLeaseLock(LeaseListener listener) {
    LeaseLock.Builder builder = LeaseLock.newBuilder();
    if (init.topology() == Topology.REDLOCK) {
      builder.store(LettuceRedis.redlock(init.uris()).longestLease(Parameters.LONGEST_LEASE));
    } else if (client instanceof RedisClusterClient cluster) {
      builder.store(LettuceRedis.leasesUsing(cluster));
    } else if (client instanceof RedisClient standalone) {
      builder.store(LettuceRedis.leasesUsing(standalone, RedisURI.create(init.uris().get(0))));
    } else {
      builder.store(LettuceRedis.leases(init.uris().get(0)));
    }
    return builder
        .connectTimeout(CONNECT_TIMEOUT)
        .commandTimeout(Parameters.COMMAND_TIMEOUT)
        .listener(listener)
        .build();
  }

  @Override
  public void close() {
    if (client != null) {
      client.shutdown(Duration.ZERO, Duration.ofSeconds(1));
    }
    if (resources != null) {
      var _ = resources.shutdown(0, 1, TimeUnit.SECONDS);
    }
  }
}
