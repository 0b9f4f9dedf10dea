/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.StaticCredentialsProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;

/**
 * Creates Paddock's own Lettuce connections from the settings of the application's factory:
 * servers, credentials, client resources and options, including TLS. The factory's client is not
 * reused, because Spring stops it while other beans still run. That client also stays connected to
 * a server that hangs.
 */
final class OwnLettuceStores {
  private OwnLettuceStores() {}

  static StoreFactory cacheStoreFactory(RedisConnectionFactory appFactory) {
    LettuceConnectionFactory factory = (LettuceConnectionFactory) appFactory;
    rejectUnsupportedTopology(factory);
    LettuceClientConfiguration configuration = factory.getClientConfiguration();
    return factory.isClusterAware()
        ? clients(configuration).connect(clusterNodeUris(factory, configuration))
        : clients(configuration)
            .connect(
                standaloneOrSentinelUri(factory, configuration),
                configuration.getReadFrom().orElse(ReadFrom.UPSTREAM));
  }

  static LeaseStoreFactory leaseStoreFactory(RedisConnectionFactory appFactory) {
    LettuceConnectionFactory factory = (LettuceConnectionFactory) appFactory;
    rejectUnsupportedTopology(factory);
    LettuceClientConfiguration configuration = factory.getClientConfiguration();
    return factory.isClusterAware()
        ? clients(configuration).leases(clusterNodeUris(factory, configuration))
        : clients(configuration).leases(standaloneOrSentinelUri(factory, configuration));
  }

  private static LettuceClients clients(LettuceClientConfiguration configuration) {
    return LettuceClients.with(
        configuration.getClientResources().orElse(null),
        configuration.getClientOptions().orElseGet(ClientOptions::create));
  }

  private static List<RedisURI> clusterNodeUris(
      LettuceConnectionFactory factory, LettuceClientConfiguration configuration) {
    RedisClusterConfiguration clusterConfiguration =
        Objects.requireNonNull(factory.getClusterConfiguration());
    List<RedisURI> nodes = new ArrayList<>();
    for (RedisNode node : clusterConfiguration.getClusterNodes()) {
      Integer port = node.getPort();
      RedisURI each =
          uri(
              Objects.requireNonNull(node.getHost(), "host of a cluster's node"),
              port == null ? RedisURI.DEFAULT_REDIS_PORT : port);
      applySettings(each, factory, configuration);
      applyCredentials(
          each,
          configuration,
          clusterConfiguration,
          clusterConfiguration.getUsername(),
          clusterConfiguration.getPassword());
      nodes.add(each);
    }
    return nodes;
  }

  private static RedisURI standaloneOrSentinelUri(
      LettuceConnectionFactory factory, LettuceClientConfiguration configuration) {
    RedisSentinelConfiguration sentinels = factory.getSentinelConfiguration();
    if (sentinels != null && factory.isRedisSentinelAware()) {
      RedisURI address = LettuceConverters.sentinelConfigurationToRedisURI(sentinels);
      applySettings(address, factory, configuration);
      address.getSentinels().forEach(each -> applySettings(each, factory, configuration));
      address.setDatabase(factory.getDatabase());
      configuration
          .getRedisCredentialsProviderFactory()
          .ifPresent(
              provider -> {
                address.setCredentialsProvider(provider.createCredentialsProvider(sentinels));
                address
                    .getSentinels()
                    .forEach(
                        each ->
                            each.setCredentialsProvider(
                                provider.createSentinelCredentialsProvider(sentinels)));
              });
      return address;
    }
    RedisStandaloneConfiguration standalone = factory.getStandaloneConfiguration();
    RedisURI address = uri(standalone.getHostName(), standalone.getPort());
    applySettings(address, factory, configuration);
    address.setDatabase(factory.getDatabase());
    applyCredentials(
        address, configuration, standalone, standalone.getUsername(), standalone.getPassword());
    return address;
  }

  private static RedisURI uri(String host, int port) {
    return RedisURI.builder().withHost(host).withPort(port).build();
  }

  private static void applySettings(
      RedisURI uri, LettuceConnectionFactory factory, LettuceClientConfiguration configuration) {
    uri.setSsl(configuration.isUseSsl());
    uri.setStartTls(configuration.isStartTls());
    uri.setVerifyPeer(configuration.getVerifyMode());
    String name = factory.getClientName();
    if (name != null) {
      uri.setClientName(name);
    }
  }

  private static void applyCredentials(
      RedisURI uri,
      LettuceClientConfiguration configuration,
      RedisConfiguration source,
      @Nullable String user,
      RedisPassword password) {
    if (configuration.getRedisCredentialsProviderFactory().isPresent()) {
      uri.setCredentialsProvider(
          configuration
              .getRedisCredentialsProviderFactory()
              .get()
              .createCredentialsProvider(source));
      return;
    }
    if (password.isPresent()) {
      uri.setCredentialsProvider(
          new StaticCredentialsProvider(
              user == null || user.isEmpty() ? null : user, password.get()));
    }
  }

  private static void rejectUnsupportedTopology(LettuceConnectionFactory factory) {
    if (factory.getSocketConfiguration() != null) {
      throw new IllegalStateException(
          "Paddock does not connect through a Unix socket: define a bean of type"
              + " dev.paddock.spi.StoreFactory");
    }
    // Detect a static primary/replica list by reflection. The factory has no getter for the list,
    // and its other getters would report localhost.
    if (SpringInternals.lettuceConfiguration(factory)
        instanceof RedisConfiguration.StaticMasterReplicaConfiguration) {
      throw new IllegalStateException(
          "Paddock does not know which node of a static list is the primary: set it in"
              + " spring.data.redis.host, use Sentinels, or define a bean of type"
              + " dev.paddock.spi.StoreFactory");
    }
  }
}
