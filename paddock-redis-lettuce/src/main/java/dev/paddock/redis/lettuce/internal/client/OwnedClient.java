/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SocketOptions.KeepAliveOptions;
import io.lettuce.core.SocketOptions.TcpUserTimeoutOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.EpollProvider;
import io.lettuce.core.resource.IOUringProvider;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.handler.flush.FlushConsolidationHandler;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A Lettuce client that Paddock creates for one store, from a {@link ClientTemplate}.
 *
 * <ul>
 *   <li>It reconnects indefinitely, at most a second apart ({@link ReconnectDelay}).
 *   <li>It accepts commands while disconnected and has no queue limit, because {@link CommandGate}
 *       queues and limits them itself.
 *   <li>It has no command timeouts, because the engine already times each command.
 *   <li>It detects a dead peer within 30 seconds when idle (keep-alive), and sooner when in use
 *       ({@link DeadConnectionCloser}).
 *   <li>It combines concurrent commands into one socket write, but does not delay a lone command.
 *   <li>By default, it uses RESP3 if the server supports it, and otherwise RESP2.
 *   <li>It reads a cluster's topology periodically (by default every 30 seconds), and whenever
 *       {@link ClusterTopology} asks.
 * </ul>
 */
final class OwnedClient implements NettyCustomizer {
  private static final Duration TOPOLOGY_REFRESH_PERIOD = Duration.ofSeconds(30);
  private static final Duration KEEP_ALIVE_IDLE = Duration.ofSeconds(15);
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(5);
  private static final int KEEP_ALIVE_PROBES = 3;

  /** Kept small, so that Redis works on one batch while this process prepares the next. */
  private static final int MAX_COMMANDS_PER_WRITE = 16;

  private final Environment environment;
  private final long silenceLimitNanos;
  private final ChannelTracker channelTracker;
  private final ThreadEndGuard guard;
  private final AbstractRedisClient client;

  OwnedClient(
      ClientTemplate template,
      Environment environment,
      Duration connectTimeout,
      StoreOptions options) {
    this(template, environment, connectTimeout, options, List.of());
  }

  /**
   * Starts a cluster client, or a standalone client if there are no seed nodes. The connect timeout
   * applies to each address separately.
   */
  OwnedClient(
      ClientTemplate template,
      Environment environment,
      Duration connectTimeout,
      StoreOptions options,
      List<RedisURI> seeds) {
    this.environment = environment;
    silenceLimitNanos = ConnectionPolicy.silenceLimitNanos(options.commandTimeout().toNanos());
    guard = new ThreadEndGuard(template.customizer());
    channelTracker = new ChannelTracker(environment, guard);
    ClientResources resources =
        template
            .newResourcesBuilder(!seeds.isEmpty())
            .reconnectDelay(new ReconnectDelay(environment))
            .nettyCustomizer(this)
            .build();
    if (seeds.isEmpty()) {
      RedisClient one = RedisClient.create(resources);
      one.setOptions(configure(template.options().mutate(), connectTimeout).build());
      client = one;
    } else {
      RedisClusterClient cluster = RedisClusterClient.create(resources, seeds);
      cluster.setOptions(newClusterOptions(template.options(), connectTimeout));
      client = cluster;
    }
  }

  private static ClusterClientOptions newClusterOptions(
      ClientOptions base, Duration connectTimeout) {
    ClusterClientOptions.Builder builder = ClusterClientOptions.builder(base);
    configure(builder, connectTimeout);
    ClusterTopologyRefreshOptions refresh = builder.build().getTopologyRefreshOptions();
    if (!refresh.isPeriodicRefreshEnabled()) {
      builder.topologyRefreshOptions(
          ClusterTopologyRefreshOptions.builder()
              .dynamicRefreshSources(refresh.useDynamicRefreshSources())
              .enablePeriodicRefresh(TOPOLOGY_REFRESH_PERIOD)
              .build());
    }
    return builder.build();
  }

  private static ClientOptions.Builder configure(
      ClientOptions.Builder builder, Duration connectTimeout) {
    // Enable reauthentication unless the protocol is RESP2. Under RESP2, a subscribed connection
    // cannot send AUTH, so Lettuce rejects the option.
    if (builder.build().getConfiguredProtocolVersion() != ProtocolVersion.RESP2) {
      LettuceVersion.requireSupported();
      builder.reauthenticateBehavior(ClientOptions.ReauthenticateBehavior.ON_NEW_CREDENTIALS);
    }
    return builder
        .requestQueueSize(Integer.MAX_VALUE)
        .autoReconnect(true)
        .disconnectedBehavior(DisconnectedBehavior.ACCEPT_COMMANDS)
        .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
        .socketOptions(newSocketOptions(connectTimeout));
  }

  private static SocketOptions newSocketOptions(Duration connectTimeout) {
    SocketOptions.Builder socket =
        SocketOptions.builder()
            .connectTimeout(connectTimeout)
            .tcpNoDelay(true)
            .keepAlive(
                KeepAliveOptions.builder()
                    .enable(true)
                    .idle(KEEP_ALIVE_IDLE)
                    .interval(KEEP_ALIVE_INTERVAL)
                    .count(KEEP_ALIVE_PROBES)
                    .build());
    // Set TCP_USER_TIMEOUT only with epoll or io_uring. Elsewhere, Lettuce just logs a warning.
    if (EpollProvider.isAvailable() || IOUringProvider.isAvailable()) {
      Duration dead = KEEP_ALIVE_IDLE.plus(KEEP_ALIVE_INTERVAL.multipliedBy(KEEP_ALIVE_PROBES));
      socket.tcpUserTimeout(
          TcpUserTimeoutOptions.builder().enable(true).tcpUserTimeout(dead).build());
    } else if (ModuleLayer.boot().findModule("jdk.net").isEmpty()) {
      // Lettuce needs that module to set the keep-alive times, so use those of the system.
      socket.keepAlive(true);
    }
    return socket.build();
  }

  RedisClient standaloneClient() {
    return (RedisClient) client;
  }

  RedisClusterClient clusterClient() {
    return (RedisClusterClient) client;
  }

  @Override
  public void afterChannelInitialized(Channel channel) {
    channelTracker.onChannelCreated(channel);
    // An idle pub/sub connection cannot detect a dead server by itself. So if any connection gets
    // no replies, close all connections to the same server.
    channel
        .pipeline()
        .addFirst(new DeadConnectionCloser(environment, silenceLimitNanos, this::disconnectFrom));
    channel.pipeline().addFirst(new FlushConsolidationHandler(MAX_COMMANDS_PER_WRITE, true));
    guard.afterChannelInitialized(channel);
  }

  @Override
  public void afterBootstrapInitialized(Bootstrap bootstrap) {
    guard.afterBootstrapInitialized(bootstrap);
    channelTracker.registerAttempt(bootstrap);
  }

  /** Closes all connections, so that Lettuce resolves the host name again and reconnects. */
  void reconnect() {
    guard.closeChannels(channel -> true);
  }

  private void disconnectFrom(SocketAddress address) {
    guard.closeChannels(channel -> address.equals(channel.remoteAddress()));
  }

  /** Closes connections and ends threads, without blocking. Never completes exceptionally. */
  CompletionStage<Void> shutdown() {
    if (client instanceof RedisClusterClient cluster) {
      // Turn the periodic refresh off, or a topology read that ends after this would restart it.
      cluster.setOptions(
          ClusterClientOptions.builder(cluster.getOptions())
              .topologyRefreshOptions(ClusterTopologyRefreshOptions.create())
              .build());
    }
    return channelTracker
        .closeAll(client.getResources().eventExecutorGroup())
        .exceptionally(failure -> null)
        .thenCompose(closed -> guard.shutDown(client));
  }
}
