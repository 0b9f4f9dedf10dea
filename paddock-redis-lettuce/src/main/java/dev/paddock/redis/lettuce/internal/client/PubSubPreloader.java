/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.spi.Environment;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.cluster.pubsub.api.sync.RedisClusterPubSubCommands;
import io.lettuce.core.pubsub.RedisPubSubAsyncCommandsImpl;
import io.lettuce.core.pubsub.RedisPubSubReactiveCommandsImpl;
import io.lettuce.core.pubsub.api.sync.RedisPubSubCommands;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Proxy;
import java.util.concurrent.RejectedExecutionException;

/**
 * Loads the classes of Lettuce's pub/sub connections in the background, without connecting.
 *
 * <p>The first pub/sub connection generates a proxy class with hundreds of methods. That can take
 * longer than loading a value, and would delay every caller that waits in the first stampede.
 */
final class PubSubPreloader {
  private static final System.Logger log = System.getLogger("dev.paddock.redis.lettuce");

  private PubSubPreloader() {}

  static void preload(Environment environment, boolean cluster) {
    try {
      environment.executor().execute(() -> load(cluster));
    } catch (RejectedExecutionException e) {
      log.log(System.Logger.Level.DEBUG, "Closed before Lettuce's classes were preloaded", e);
    }
  }

  private static void load(boolean cluster) {
    try {
      MethodHandles.lookup().ensureInitialized(RedisPubSubAsyncCommandsImpl.class);
      MethodHandles.lookup().ensureInitialized(RedisPubSubReactiveCommandsImpl.class);
      generateProxyClass(false);
      if (cluster) {
        generateProxyClass(true);
      }
    } catch (IllegalAccessException | RuntimeException | LinkageError e) {
      log.log(System.Logger.Level.DEBUG, "Could not preload Lettuce's classes", e);
    }
  }

  /** Generates the same proxy class as Lettuce, which later finds it in the JDK's cache. */
  static Class<?> generateProxyClass(boolean cluster) {
    Class<?>[] interfaces =
        cluster
            ? new Class<?>[] {RedisClusterPubSubCommands.class, RedisPubSubCommands.class}
            : new Class<?>[] {RedisPubSubCommands.class};
    return Proxy.newProxyInstance(
            AbstractRedisClient.class.getClassLoader(),
            interfaces,
            (proxy, method, arguments) -> {
              throw new UnsupportedOperationException(method.getName());
            })
        .getClass();
  }
}
