/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The connection of a {@link SpareRoute}, which all its commands share. */
final class SpareConnection implements RedisConnectionFactory {

  private final LettuceConnectionFactory factory;
  private final ClosingConnections closingConnections;
  private final ReentrantLock connectLock = new ReentrantLock();
  private volatile @Nullable StatefulRedisConnection<byte[], byte[]> sharedConnection;
  private volatile boolean closed;

  SpareConnection(FactoryRoute usual) {
    this.factory = (LettuceConnectionFactory) SpringInternals.unwrapProxy(usual.factory());
    this.closingConnections = usual.closingConnections();
  }

  /** Returns whether a new connection from the factory's client is sure to reach the primary. */
  static boolean reachesPrimary(Object lettuceFactory) {
    LettuceConnectionFactory factory = (LettuceConnectionFactory) lettuceFactory;
    return !factory.isClusterAware()
        && !FactoryAddress.isStaticList(factory)
        && (factory.isRedisSentinelAware() || !FactoryTraits.mayReadFromReplicas(factory));
  }

  @Override
  public RedisConnection getConnection() {
    RedisClient client = (RedisClient) factory.getRequiredNativeClient();
    connectLock.lock();
    try {
      if (sharedConnection == null && !closed) {
        sharedConnection = client.connect(ByteArrayCodec.INSTANCE);
      }
    } catch (RedisException e) {
      throw new RedisConnectionFailureException("Unable to connect to Redis", e);
    } finally {
      connectLock.unlock();
    }
    StatefulRedisConnection<byte[], byte[]> open = sharedConnection;
    if (closed || open == null) {
      close();
      throw new RedisConnectionFailureException("The spare connection is closed");
    }
    return new LettuceConnection(open, factory.getTimeout(), client);
  }

  /** Closes the connection in the background, even if it is still being opened. */
  void close() {
    closed = true;
    StatefulRedisConnection<byte[], byte[]> open = sharedConnection;
    sharedConnection = null;
    if (open != null
        && !(open instanceof RedisChannelHandler<?, ?> handler && handler.isClosed())) {
      closingConnections.add(open.closeAsync());
    }
  }

  @Override
  public boolean getConvertPipelineAndTxResults() {
    return false;
  }

  @Override
  public RedisClusterConnection getClusterConnection() {
    throw new UnsupportedOperationException();
  }

  @Override
  public RedisSentinelConnection getSentinelConnection() {
    throw new UnsupportedOperationException();
  }

  @Override
  public @Nullable DataAccessException translateExceptionIfPossible(RuntimeException e) {
    return factory.translateExceptionIfPossible(e);
  }
}
