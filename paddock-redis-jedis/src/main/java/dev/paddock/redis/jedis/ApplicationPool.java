/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.Pool;

/** The application's pool. A connection has Paddock's timeout only while Paddock borrows it. */
final class ApplicationPool extends NodePool {
  static final String SERVER_DESCRIPTION = "the application's RedisClient";

  private final Pool<Connection> pool;
  private final boolean separate;
  private final int commandTimeoutMillis;
  private final AtomicInteger activeReads = new AtomicInteger();
  private volatile int applicationTimeoutMillis;
  private volatile boolean lastReadSucceeded = true;

  /**
   * Creates a view of the pool, or with {@code separate}, a second pool with the same settings for
   * its connections. Locks need that, because a locked job may keep the application's pool empty.
   */
  ApplicationPool(StoreContext context, Pool<Connection> pool, boolean separate) {
    super(context);
    this.separate = separate;
    this.pool = separate ? new Pool<>(poolConfig(context), pool.getFactory()) : pool;
    this.commandTimeoutMillis = context.commandTimeoutMillis();
    this.applicationTimeoutMillis = commandTimeoutMillis;
  }

  @Override
  HostAndPort address() {
    throw new IllegalStateException("the pool's address is unknown");
  }

  @Override
  String serverName() {
    return SERVER_DESCRIPTION;
  }

  @Override
  Pool<Connection> jedisPool() {
    return pool;
  }

  /** Opens a connection with the pool's settings that never enters the pool. */
  @Override
  Connection openForPubSub() {
    try {
      return pool.getFactory().makeObject().getObject();
    } catch (Exception e) {
      throw e instanceof JedisException failure ? failure : new JedisConnectionException(e);
    }
  }

  @Override
  Connection borrow(Duration wait) throws Exception {
    Connection connection = super.borrow(wait);
    if (connection.getSoTimeout() != commandTimeoutMillis) {
      applicationTimeoutMillis = connection.getSoTimeout();
      connection.setSoTimeout(commandTimeoutMillis);
    }
    return connection;
  }

  @Override
  void giveBack(Connection connection) {
    if (!separate && !connection.isBroken()) {
      connection.setSoTimeout(applicationTimeoutMillis);
    }
    super.giveBack(connection);
  }

  @Override
  @Nullable Object readReply(Connection connection) {
    activeReads.incrementAndGet();
    try {
      connection.setSoTimeout(
          (int)
              Math.min(
                  Integer.MAX_VALUE,
                  commandTimeoutMillis * (1L + silenceTracker.extraTimeoutsAllowed())));
      Object reply = super.readReply(connection);
      silenceTracker.recordProgress();
      return reply;
    } finally {
      lastReadSucceeded = !connection.isBroken();
      activeReads.decrementAndGet();
    }
  }

  @Override
  void close() {
    if (separate) {
      pool.close();
    }
  }

  /**
   * Returns how long the server has been silent. Paddock cannot see bytes arrive on the
   * application's sockets. So if the previous read left its connection intact, a read in progress
   * counts as activity of the server.
   */
  @Override
  long silentNanos() {
    return lastReadSucceeded && activeReads.get() > 0 ? 0 : super.silentNanos();
  }
}
