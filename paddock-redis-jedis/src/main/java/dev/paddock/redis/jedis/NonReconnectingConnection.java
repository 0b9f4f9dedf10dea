/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.SilenceTracker;
import java.io.IOException;
import java.net.Socket;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.JedisSocketFactory;
import redis.clients.jedis.exceptions.JedisConnectionException;

/**
 * A connection that stays closed once it is closed. A plain Jedis connection would reconnect
 * without authenticating or selecting its database.
 */
final class NonReconnectingConnection extends Connection {
  private final SingleSocketFactory singleSocketFactory;
  private volatile boolean retired;

  /** Connects and authenticates. Blocks. */
  NonReconnectingConnection(HostAndPort address, JedisClientConfig config) {
    this(address, config, null);
  }

  NonReconnectingConnection(
      HostAndPort address, JedisClientConfig config, @Nullable SilenceTracker tracker) {
    this(new SingleSocketFactory(new DefaultJedisSocketFactory(address, config), tracker), config);
  }

  private NonReconnectingConnection(
      SingleSocketFactory singleSocketFactory, JedisClientConfig config) {
    super(singleSocketFactory, config);
    this.singleSocketFactory = singleSocketFactory;
  }

  /** Marks the connection to be closed after its current use. */
  void retire() {
    retired = true;
  }

  static boolean isRetired(Connection connection) {
    return connection instanceof NonReconnectingConnection own && own.retired;
  }

  /** Closes a connection without flushing, from any thread. */
  static void abort(Connection connection) {
    try {
      if (connection instanceof NonReconnectingConnection own) {
        own.setBroken();
        requireNonNull(own.singleSocketFactory.openedSocket).close();
      } else {
        // Jedis 6.0 lacks forceDisconnect(), but never reaches this branch. Only connections from
        // an application's RedisClient get here, and Jedis 6.0 has no RedisClient.
        connection.forceDisconnect();
      }
    } catch (IOException e) {
      System.getLogger(NonReconnectingConnection.class.getPackageName())
          .log(System.Logger.Level.DEBUG, "a connection did not close", e);
    }
  }

  private static final class SingleSocketFactory implements JedisSocketFactory {
    private final JedisSocketFactory factory;
    private final @Nullable SilenceTracker silenceTracker;
    private volatile @Nullable Socket openedSocket;

    SingleSocketFactory(JedisSocketFactory factory, @Nullable SilenceTracker silenceTracker) {
      this.factory = factory;
      this.silenceTracker = silenceTracker;
    }

    @Override
    public Socket createSocket() {
      if (openedSocket != null) {
        throw new JedisConnectionException("the connection was closed");
      }
      Socket made =
          silenceTracker == null
              ? factory.createSocket()
              : new ObservedSocket(factory.createSocket(), silenceTracker);
      openedSocket = made;
      return made;
    }
  }
}
