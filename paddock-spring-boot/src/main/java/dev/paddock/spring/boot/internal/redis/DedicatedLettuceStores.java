/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import java.util.List;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;

/**
 * Creates dedicated Lettuce connections from the settings of the application's factory: servers,
 * credentials, client resources and options, including TLS. The factory's client is not reused,
 * because Spring stops it while other beans still run. That client also stays connected to a server
 * that hangs.
 */
final class DedicatedLettuceStores {
  private final RedisConnectionFactory source;
  private final LettuceConnectionFactory factory;
  private final LettuceClientConfiguration settings;
  private final RedisConfiguration configuration;

  private DedicatedLettuceStores(RedisConnectionFactory source) {
    this.source = source;
    this.factory = (LettuceConnectionFactory) FactoryAddress.currentTarget(source);
    this.settings = factory.getClientConfiguration();
    RedisConfiguration used = FactoryAddress.lettuceConfiguration(factory);
    if (used == null || FactoryAddress.serverNames(used).isEmpty()) {
      throw FactoryStores.cannotConnect(
          RedisConfiguration.isDomainSocketConfiguration(used)
              ? "Paddock does not connect through a Unix socket"
              : RedisConfiguration.isStaticMasterReplicaConfiguration(used)
                  ? "Paddock does not know which node of a static list is the primary:"
                      + " replace the list with a RedisStandaloneConfiguration of that node, use"
                      + " Sentinels, or connect without the factory"
                  : "Paddock cannot tell which server the connection factory uses");
    }
    this.configuration = used;
  }

  static StoreFactory cacheStoreFactory(RedisConnectionFactory appFactory) {
    DedicatedLettuceStores stores = new DedicatedLettuceStores(appFactory);
    return stores.configuration instanceof RedisClusterConfiguration cluster
        ? stores.clients().connect(stores.seedUris(cluster))
        : stores
            .clients()
            .connect(stores.primaryUri(), stores.settings.getReadFrom().orElse(ReadFrom.UPSTREAM));
  }

  static LeaseStoreFactory leaseStoreFactory(RedisConnectionFactory appFactory) {
    DedicatedLettuceStores stores = new DedicatedLettuceStores(appFactory);
    return stores.configuration instanceof RedisClusterConfiguration cluster
        ? stores.clients().leases(stores.seedUris(cluster))
        : stores.clients().leases(stores.primaryUri());
  }

  private LettuceClients clients() {
    return LettuceClients.with(
        settings.getClientResources().orElse(null),
        settings.getClientOptions().orElseGet(ClientOptions::create));
  }

  private List<RedisURI> seedUris(RedisClusterConfiguration cluster) {
    List<RedisURI> seeds =
        cluster.getClusterNodes().stream()
            .map(node ->
                RedisURI.create(
                    requireNonNull(node.getHost(), "host of a cluster's node"),
                    requireNonNullElse(node.getPort(), RedisURI.DEFAULT_REDIS_PORT)))
            .toList();
    applySettings(seeds, false);
    return seeds;
  }

  private RedisURI primaryUri() {
    RedisURI uri;
    if (configuration instanceof RedisSentinelConfiguration sentinels) {
      uri = LettuceConverters.sentinelConfigurationToRedisURI(sentinels);
      applySettings(uri.getSentinels(), true);
    } else {
      var server = (RedisStandaloneConfiguration) configuration;
      uri = RedisURI.create(server.getHostName(), server.getPort());
    }
    applySettings(List.of(uri), false);
    uri.setDatabase(factory.getDatabase());
    return uri;
  }

  private void applySettings(List<RedisURI> uris, boolean areSentinels) {
    var login = FactoryLogin.of(source, factory, areSentinels);
    for (RedisURI uri : uris) {
      uri.setCredentialsProvider(login);
      uri.setSsl(settings.isUseSsl());
      uri.setStartTls(settings.isStartTls());
      uri.setVerifyPeer(settings.getVerifyMode());
      String name = factory.getClientName();
      if (name != null) {
        uri.setClientName(name);
      }
    }
  }
}
