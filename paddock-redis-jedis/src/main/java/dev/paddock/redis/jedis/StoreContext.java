/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SubscriptionLog;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import java.util.function.Supplier;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisDataException;

/** The settings and threads that all connections of a store share. */
record StoreContext(
    Environment environment,
    JedisExecutor workers,
    StoreOptions options,
    Redactor redactor,
    int maxConnectionsPerServer) {
  private static final long MIN_CONNECT_TIMEOUT_MILLIS = 1_000;

  int commandTimeoutMillis() {
    return clampTimeout(options.commandTimeout().toMillis());
  }

  private static int clampTimeout(long millis) {
    return (int) Math.max(1, Math.min(millis, Integer.MAX_VALUE));
  }

  JedisClientConfig withTimeouts(JedisClientConfig config) {
    long connect =
        Math.min(
            options.connectTimeout().toMillis(),
            Math.max(MIN_CONNECT_TIMEOUT_MILLIS, commandTimeoutMillis()));
    return DefaultJedisClientConfig.builder()
        .from(config)
        .connectionTimeoutMillis(clampTimeout(connect))
        .socketTimeoutMillis(commandTimeoutMillis())
        .build();
  }

  /** Returns a config in which each startup step gets an equal share of the connect timeout. */
  JedisClientConfig withStartupTimeouts(JedisClientConfig config, int steps) {
    int step = clampTimeout(options.connectTimeout().toMillis() / steps);
    return DefaultJedisClientConfig.builder()
        .from(config)
        .connectionTimeoutMillis(step)
        .socketTimeoutMillis(step)
        .build();
  }

  /** Creates a server's subscriptions, which connect on first use. */
  Subscriptions newSubscriptions(boolean sharded, String server, Supplier<Connection> connect) {
    return new Subscriptions(
        environment,
        options.commandTimeout().toNanos(),
        new SubscriptionLog(environment, server, redactor, JedisDataException.class::isInstance),
        JedisPubSubConnection.newConnector(this, sharded, connect));
  }
}
