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
    return FactoryTraits.isLettuce(factory) || FactoryTraits.isJedis(factory);
  }

  /** Queues a DEL. The connection must be pipelined, and outside MULTI. */
  @SuppressWarnings("unchecked") // Spring's connections use a codec of bytes.
  public static void delete(
      RedisConnectionFactory factory, RedisConnection connection, byte[] key) {
    if (connection instanceof DecoratedRedisConnection decorated) {
      delete(factory, decorated.getDelegate(), key);
    } else if (connection instanceof RedisConnectionProxy proxy) {
      delete(factory, proxy.getTargetConnection(), key);
    } else if (FactoryTraits.isLettuce(factory)) {
      var _ = ((RedisKeyAsyncCommands<byte[], byte[]>) connection.getNativeConnection()).del(key);
    } else {
      JedisPipeline.delete(connection, key);
    }
  }

  /** Uses reflection, because Spring Data Redis 4.1 changed the pipeline's type. */
  private static final class JedisPipeline {
    private static final Method GET_PIPELINE =
        ClassUtils.getMethod(JedisConnection.class, "getPipeline");
    private static final Method DEL =
        ClassUtils.getMethod(GET_PIPELINE.getReturnType(), "del", byte[].class);

    static void delete(RedisConnection connection, byte[] key) {
      Object pipeline = requireNonNull(ReflectionUtils.invokeMethod(GET_PIPELINE, connection));
      ReflectionUtils.invokeMethod(DEL, pipeline, key);
    }
  }
}
