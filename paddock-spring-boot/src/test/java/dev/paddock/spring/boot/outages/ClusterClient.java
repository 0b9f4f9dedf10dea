/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import dev.paddock.spring.boot.fixture.Instance;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;

/**
 * The ways in which Paddock reaches an application's Cluster. The application's client never gives
 * up during a test, so each command for a silent shard keeps its thread.
 */
enum ClusterClient {
  JEDIS,

  /** Locks and own caches open their own connections. */
  LETTUCE,

  /** Locks and own caches borrow the factory's connections. */
  BORROWED_LETTUCE,

  /** Each command takes a connection from a pool that all shards share. */
  POOLED_LETTUCE,

  REFRESH_SCOPED_JEDIS;

  private static final Duration FOREVER = Duration.ofMinutes(10);

  record Seed(int port) {
    RedisClusterConfiguration nodes() {
      return new RedisClusterConfiguration(List.of("127.0.0.1:" + port));
    }
  }

  static class RefreshScoped {
    @Bean
    @RefreshScope
    JedisConnectionFactory factory(Seed seed) {
      return new JedisConnectionFactory(
          seed.nodes(), JedisClientConfiguration.builder().readTimeout(FOREVER).build());
    }
  }

  /** Paddock borrows the connections of a factory that creates its own client. */
  private static final class Lender extends LettuceConnectionFactory {
    Lender(Seed seed, LettuceClientConfiguration settings) {
      super(seed.nodes(), settings);
      setShareNativeConnection(!(settings instanceof LettucePoolingClientConfiguration));
    }

    @Override
    protected AbstractRedisClient createClient() {
      return super.createClient();
    }
  }

  Instance start(int port, Class<?> bean, String... properties) {
    Stream<String> connection =
        Stream.of(
            "spring.data.redis.timeout=" + FOREVER,
            "spring.data.redis.client-type=" + (name().endsWith("JEDIS") ? "jedis" : "lettuce"),
            "paddock.trusted-advice=" + Lender.class.getName(),
            "spring.data.redis.cluster.nodes=127.0.0.1:" + port);
    return new Instance(
        port,
        context -> {
          context.register(bean);
          declareFactory(context, new Seed(port));
        },
        Stream.concat(connection, Stream.of(properties)).toArray(String[]::new));
  }

  private void declareFactory(AnnotationConfigApplicationContext context, Seed seed) {
    if (this == REFRESH_SCOPED_JEDIS) {
      context.registerBean(Seed.class, () -> seed);
      context.register(RefreshScoped.class, RefreshAutoConfiguration.class);
    } else if (this == BORROWED_LETTUCE || this == POOLED_LETTUCE) {
      var settings = this == POOLED_LETTUCE ? pooled() : LettuceClientConfiguration.builder();
      context.registerBean(
          RedisConnectionFactory.class,
          () ->
              new Lender(
                  seed,
                  settings.commandTimeout(FOREVER).clientOptions(followingMovedSlots()).build()));
    }
  }

  @SuppressWarnings("deprecation") // Lettuce 6 does not enable the triggers by default.
  private static ClusterClientOptions followingMovedSlots() {
    // By default, a redirect during a migration would suppress the next refresh for 30 seconds.
    var refresh =
        ClusterTopologyRefreshOptions.builder()
            .enableAllAdaptiveRefreshTriggers()
            .adaptiveRefreshTriggersTimeout(Duration.ofMillis(500));
    return ClusterClientOptions.builder().topologyRefreshOptions(refresh.build()).build();
  }

  /** Returns a pool that is larger than the 20 connections that a dead shard can hold. */
  private static LettuceClientConfiguration.LettuceClientConfigurationBuilder pooled() {
    var pool = new GenericObjectPoolConfig<StatefulConnection<?, ?>>();
    pool.setMaxTotal(24);
    return LettucePoolingClientConfiguration.builder().poolConfig(pool);
  }
}
