/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import static java.util.Objects.requireNonNull;

import io.lettuce.core.api.async.RedisKeyAsyncCommands;
import java.lang.reflect.Method;
import org.springframework.data.redis.connection.DecoratedRedisConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import org.springframework.data.redis.core.RedisConnectionUtils.RedisConnectionProxy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Adds a DEL to the application's pipeline without changing the pipeline's results. The DEL goes
 * straight to the Redis client, so Spring does not know of it and leaves out its reply.
 */
public final class PipelinedDeletes {
  private PipelinedDeletes() {}

  public static boolean areSupported(RedisConnectionFactory factory) {
    return FactoryStores.isLettuce(factory)
        || FactoryStores.isInstanceOf(FactoryStores.JEDIS_FACTORY_CLASS, factory);
  }

  /** Queues a DEL. The connection must be pipelined, and outside MULTI. */
  @SuppressWarnings("unchecked") // Spring's connections use a codec of bytes.
  public static void delete(
      RedisConnectionFactory factory, RedisConnection connection, byte[] key) {
    if (connection instanceof DecoratedRedisConnection decorated) {
      delete(factory, decorated.getDelegate(), key);
    } else if (connection instanceof RedisConnectionProxy proxy) {
      delete(factory, proxy.getTargetConnection(), key);
    } else if (FactoryStores.isLettuce(factory)) {
      var unused =
          ((RedisKeyAsyncCommands<byte[], byte[]>) connection.getNativeConnection()).del(key);
    } else {
      deleteOnJedis(connection, key);
    }
  }

  /** Uses reflection, because Spring Data Redis 4.1 changed the pipeline's type. */
  private static void deleteOnJedis(RedisConnection connection, byte[] key) {
    Method getPipeline = ClassUtils.getMethod(JedisConnection.class, "getPipeline");
    Object pipeline = requireNonNull(ReflectionUtils.invokeMethod(getPipeline, connection));
    Method del = ClassUtils.getMethod(getPipeline.getReturnType(), "del", byte[].class);
    ReflectionUtils.invokeMethod(del, pipeline, key);
  }
}
