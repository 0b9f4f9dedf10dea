/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import io.lettuce.core.api.async.RedisKeyAsyncCommands;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.DecoratedRedisConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import org.springframework.data.redis.core.RedisConnectionUtils.RedisConnectionProxy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Sends a DEL in the same round trip as other commands. The DEL goes straight to the Redis client,
 * so Spring neither waits for its reply nor adds it to the results of the application's pipeline.
 */
public final class PipelinedDeletes {
  private PipelinedDeletes() {}

  public static boolean areSupported(RedisConnectionFactory factory) {
    return FactoryTraits.isLettuce(factory) || FactoryTraits.isJedis(factory);
  }

  /** Queues a DEL. The connection must be pipelined, and outside MULTI. */
  public static void delete(
      RedisConnectionFactory factory, RedisConnection connection, byte[] key) {
    if (connection instanceof DecoratedRedisConnection decorated) {
      delete(factory, decorated.getDelegate(), key);
    } else if (connection instanceof RedisConnectionProxy proxy) {
      delete(factory, proxy.getTargetConnection(), key);
    } else if (FactoryTraits.isLettuce(factory)) {
      var _ = sendOnLettuce(connection, key);
    } else {
      JedisPipeline.delete(connection, key);
    }
  }

  /**
   * Sends a DEL on a Lettuce connection, followed by a blocking command, whose result it returns.
   * Throws unless Redis has confirmed both.
   */
  public static <T extends @Nullable Object> T deleteAheadOf(
      RedisConnection connection, byte[][] keys, Supplier<T> command) {
    CompletableFuture<Long> deleted = sendOnLettuce(connection, keys);
    T result;
    try {
      result = command.get();
    } finally {
      // Replies come in order. Cancel a DEL that has none, or Lettuce would send it after it has
      // reconnected, when the application may have written the keys again.
      if (!deleted.isDone()) {
        deleted.cancel(true);
      }
    }
    deleted.join();
    return result;
  }

  @SuppressWarnings("unchecked") // Spring's connections use a codec of bytes.
  private static CompletableFuture<Long> sendOnLettuce(RedisConnection connection, byte[]... keys) {
    return ((RedisKeyAsyncCommands<byte[], byte[]>) connection.getNativeConnection())
        .del(keys)
        .toCompletableFuture();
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
