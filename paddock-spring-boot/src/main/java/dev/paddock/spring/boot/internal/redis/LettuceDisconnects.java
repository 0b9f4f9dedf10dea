/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.redis.dispatch.Disconnects;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Counts the broken connections of the application's Lettuce client. */
final class LettuceDisconnects implements Disconnects, RedisConnectionStateListener {
  private final LettuceConnectionFactory factory;
  private final AtomicLong count = new AtomicLong();
  private volatile @Nullable AbstractRedisClient watched;
  private boolean closed;

  LettuceDisconnects(RedisConnectionFactory factory) {
    this.factory = (LettuceConnectionFactory) factory;
  }

  @Override
  public long count() {
    // Check each time, because a factory creates a new client whenever it starts.
    AbstractRedisClient client = runningClient();
    if (client != null && !client.equals(watched)) {
      watch(client);
    }
    return count.get();
  }

  private @Nullable AbstractRedisClient runningClient() {
    try {
      return factory.getNativeClient();
    } catch (IllegalStateException notRunning) {
      return null;
    }
  }

  private synchronized void watch(AbstractRedisClient client) {
    if (!closed && !client.equals(watched)) {
      client.addListener(this);
      watched = client;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (watched != null) {
      watched.removeListener(this);
    }
  }

  @Override
  public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
    if (!connection.isClosed()) {
      count.incrementAndGet();
    }
  }

  @Override
  public void onRedisExceptionCaught(RedisChannelHandler<?, ?> connection, Throwable cause) {}
}
