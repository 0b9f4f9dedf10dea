/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.RedisUriText;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.commons.pool2.BasePooledObjectFactory;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.impl.DefaultPooledObject;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.util.Pool;

/** A pool that Paddock owns. Closing it also aborts borrowed connections, unblocking readers. */
final class OwnedPool extends NodePool {
  private final HostAndPort address;
  private final JedisClientConfig config;
  private final Consumer<Connection> newConnectionCheck;
  private final Pool<Connection> pool;
  private final Set<NonReconnectingConnection> openConnections = ConcurrentHashMap.newKeySet();
  private final AtomicInteger credentialRenewalCount = new AtomicInteger();

  /** Creates an empty pool. {@code newConnectionCheck} throws to reject a connection. */
  OwnedPool(
      StoreContext context,
      HostAndPort address,
      JedisClientConfig config,
      Consumer<Connection> newConnectionCheck) {
    super(context);
    this.address = address;
    this.config = context.withTimeouts(config);
    this.newConnectionCheck = newConnectionCheck;
    this.pool = new Pool<>(poolConfig(context), new Factory());
  }

  @Override
  HostAndPort address() {
    return address;
  }

  @Override
  String serverName() {
    return RedisUriText.formatAddress(address.getHost(), address.getPort());
  }

  @Override
  Pool<Connection> jedisPool() {
    return pool;
  }

  @Override
  Connection openForPubSub() {
    return new NonReconnectingConnection(address, config);
  }

  @Override
  void retireAll() {
    openConnections.forEach(NonReconnectingConnection::retire);
    super.retireAll();
  }

  /** Authenticates idle connections now, and the others before their next use. Blocks. */
  @Override
  void reauthenticate(RedisCredentials credentials) {
    credentialRenewalCount.incrementAndGet();
    openConnections.forEach(connection -> connection.setCredentials(credentials));
    try {
      pool.evict();
    } catch (Exception e) {
      retireAll();
    }
  }

  @Override
  void close() {
    pool.close();
    openConnections.forEach(NonReconnectingConnection::abort);
  }

  private final class Factory extends BasePooledObjectFactory<Connection> {
    @Override
    public Connection create() {
      int renewalsBefore = credentialRenewalCount.get();
      NonReconnectingConnection connection =
          new NonReconnectingConnection(address, config, silenceTracker);
      openConnections.add(connection);
      if (credentialRenewalCount.get() != renewalsBefore) {
        connection.setCredentials(config.getAuthXManager().get());
      }
      try {
        if (pool.isClosed()) {
          throw new IllegalStateException("closed");
        }
        newConnectionCheck.accept(connection);
      } catch (RuntimeException e) {
        destroyObject(wrap(connection));
        throw e;
      }
      return connection;
    }

    @Override
    public PooledObject<Connection> wrap(Connection connection) {
      return new DefaultPooledObject<>(connection);
    }

    @Override
    public void activateObject(PooledObject<Connection> pooled) {
      pooled.getObject().reAuthenticate();
    }

    @Override
    public boolean validateObject(PooledObject<Connection> pooled) {
      try {
        return pooled.getObject().ping();
      } catch (RuntimeException e) {
        return false;
      }
    }

    @Override
    public void destroyObject(PooledObject<Connection> pooled) {
      openConnections.remove(pooled.getObject());
      NonReconnectingConnection.abort(pooled.getObject());
    }
  }
}
