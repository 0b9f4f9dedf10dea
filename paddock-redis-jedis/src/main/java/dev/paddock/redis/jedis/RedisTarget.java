/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static dev.paddock.redis.internal.RedisUriText.malformed;

import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisAddress;
import dev.paddock.redis.internal.RedisUriText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.SslOptions;
import redis.clients.jedis.SslVerifyMode;

/**
 * The addresses and client settings of a Redis deployment.
 *
 * @param hosts one server, the Sentinels, or seed nodes of a cluster
 * @param primaryName the primary's name in the Sentinels' configuration; null without Sentinels
 * @param cluster whether the hosts are known to be cluster nodes before connecting
 * @param clientConfig the settings for data servers; their timeouts are ignored
 */
record RedisTarget(
    List<HostAndPort> hosts,
    @Nullable String primaryName,
    boolean cluster,
    JedisClientConfig clientConfig,
    JedisClientConfig sentinelConfig) {

  RedisTarget {
    hosts = List.copyOf(hosts);
  }

  static RedisTarget parse(String text) {
    RedisAddress address = RedisAddress.parse(text);
    if (address.parameters().keySet().stream().anyMatch(name -> name.startsWith("library"))) {
      throw malformed("Jedis does not support libraryName or libraryVersion");
    }
    DefaultJedisClientConfig.Builder config =
        DefaultJedisClientConfig.builder()
            .user(address.user())
            .password(address.password())
            .database(address.database())
            .clientName(address.parameters().get("clientname"));
    DefaultJedisClientConfig.Builder sentinels = DefaultJedisClientConfig.builder();
    SslVerifyMode verification =
        switch (address.tlsVerification()) {
          case FULL -> SslVerifyMode.FULL;
          case CA -> SslVerifyMode.CA;
          case NONE -> SslVerifyMode.INSECURE;
        };
    if (address.tls()) {
      SslOptions options = SslOptions.builder().sslVerifyMode(verification).build();
      config.sslOptions(options);
      sentinels.sslOptions(options);
    }
    List<HostAndPort> hosts =
        address.hosts().stream().map(host -> new HostAndPort(host.name(), host.port())).toList();
    return new RedisTarget(
        hosts,
        address.primaryName(),
        address.primaryName() == null && hosts.size() > 1,
        config.build(),
        sentinels.build());
  }

  /** Collects the current passwords, so that messages can hide them. */
  Redactor newRedactor() {
    List<String> passwords = new ArrayList<>();
    collectPasswords(clientConfig, passwords);
    collectPasswords(sentinelConfig, passwords);
    return Redactor.of(passwords);
  }

  private static void collectPasswords(JedisClientConfig config, Collection<String> passwords) {
    String password = config.getPassword();
    if (password != null) {
      passwords.add(password);
    }
    Supplier<RedisCredentials> provider = config.getCredentialsProvider();
    if (provider == null) {
      return;
    }
    try {
      RedisCredentials credentials = provider.get();
      if (credentials != null && credentials.getPassword() != null) {
        passwords.add(new String(credentials.getPassword()));
      }
    } catch (RuntimeException e) {
      // Skip a failing credentials provider. Connecting will report its error.
      return;
    }
  }

  String description() {
    String list =
        hosts.stream()
            .map(host -> RedisUriText.formatAddress(host.getHost(), host.getPort()))
            .collect(Collectors.joining(","));
    if (primaryName != null) {
      return "Redis at " + primaryName + " of the Sentinels " + list;
    }
    return (cluster ? "the Redis Cluster at " : "Redis at ") + list;
  }

  @Override
  public String toString() {
    return description();
  }
}
