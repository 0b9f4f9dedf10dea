/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.SilenceTracker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.Pool;

/** The pooled connections to one server: Paddock's own, or an application's. Thread-safe. */
abstract class NodePool {
  /** The number of commands that are queued for this server or await its reply in a pipeline. */
  final AtomicInteger pendingCommands = new AtomicInteger();

  final SilenceTracker silenceTracker;

  NodePool(StoreContext context) {
    this.silenceTracker =
        new SilenceTracker(
            context.environment(),
            context.options().commandTimeout().toNanos(),
            pendingCommands::get);
  }

  static ConnectionPoolConfig poolConfig(StoreContext context) {
    ConnectionPoolConfig config = new ConnectionPoolConfig();
    config.setMaxTotal(context.maxConnectionsPerServer());
    config.setMaxIdle(context.maxConnectionsPerServer());
    config.setJmxEnabled(false);
    return config;
  }

  abstract HostAndPort address();

  abstract String serverName();

  abstract Pool<Connection> jedisPool();

  /** Returns a connection for subscriptions, which the caller closes. Blocks. */
  abstract Connection openForPubSub();

  Connection borrow(Duration wait) throws Exception {
    return jedisPool().borrowObject(wait);
  }

  void giveBack(Connection connection) {
    try {
      if (connection.isBroken() || NonReconnectingConnection.isRetired(connection)) {
        jedisPool().returnBrokenResource(connection);
      } else {
        jedisPool().returnResource(connection);
      }
    } catch (JedisException e) {
      // The pool could not replace a discarded connection. The next borrower tries again.
      System.getLogger(NodePool.class.getPackageName())
          .log(System.Logger.Level.DEBUG, "a connection was not replaced");
    }
  }

  /** Reads one reply; an error reply is returned as an exception object. Blocks. */
  @Nullable Object readReply(Connection connection) {
    return connection.getMany(1).get(0);
  }

  /** Discards the pooled connections, so that new ones are opened. */
  void retireAll() {
    jedisPool().clear();
  }

  void reauthenticate(RedisCredentials credentials) {}

  void close() {}

  long silentNanos() {
    return silenceTracker.silentNanos();
  }
}
