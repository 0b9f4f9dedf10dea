/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.SpringInternals;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ClassUtils;

/** Tells a connection factory's client, topology and state. Uses no other class of this package. */
public final class FactoryTraits {
  static final String REDISSON_FACTORY_CLASS =
      "org.redisson.spring.data.connection.RedissonConnectionFactory";

  private FactoryTraits() {}

  /**
   * Returns whether the application could have sent SELECT on a thread-bound connection of this
   * factory. Since version 4, Jedis refuses SELECT inside MULTI.
   */
  public static boolean allowsDatabaseSelect(RedisConnectionFactory factory, boolean insideMulti) {
    return !mayBeCluster(factory)
        && (isLettuce(factory)
            ? !((LettuceConnectionFactory) factory).getShareNativeConnection()
            : !insideMulti);
  }

  static Duration lettuceTimeoutOrZero(RedisConnectionFactory factory) {
    return isLettuce(factory)
        ? Duration.ofMillis(
            ((LettuceConnectionFactory) SpringInternals.unwrapProxy(factory)).getTimeout())
        : Duration.ZERO;
  }

  public static boolean sharesOneConnection(RedisConnectionFactory factory) {
    return isLettuce(factory) && ((LettuceConnectionFactory) factory).getShareNativeConnection();
  }

  public static boolean isLettuce(RedisConnectionFactory factory) {
    return isInstanceOf(SpringInternals.LETTUCE_FACTORY_CLASS, factory);
  }

  public static boolean isJedis(RedisConnectionFactory factory) {
    return isInstanceOf(SpringInternals.JEDIS_FACTORY_CLASS, factory);
  }

  @SuppressWarnings("deprecation") // Spring Data Redis 4.2 deprecates it, and it still applies.
  public static boolean usesJedisPools(RedisConnectionFactory jedis) {
    return mayBeCluster(jedis)
        || ((JedisConnectionFactory) SpringInternals.unwrapProxy(jedis)).getUsePool();
  }

  /** Returns a connection's native client, or null if the application's wrapper withholds it. */
  static @Nullable Object nativeClientOrNull(RedisConnection connection) {
    try {
      return connection.getNativeConnection();
    } catch (RuntimeException e) {
      return null;
    }
  }

  static boolean isJedisClient(@Nullable Object client) {
    return client != null
        && ClassUtils.getAllInterfacesAsSet(client).stream()
            .anyMatch(type -> type.getName().startsWith("redis.clients.jedis."));
  }

  /** Returns true if the factory uses a cluster, or does not reveal its topology. */
  public static boolean mayBeCluster(RedisConnectionFactory factory) {
    Object target = SpringInternals.unwrapProxy(factory);
    if (isLettuce(factory)) {
      return ((LettuceConnectionFactory) target).isClusterAware();
    }
    return !isJedis(factory) || ((JedisConnectionFactory) target).isRedisClusterAware();
  }

  static boolean isKnownCluster(RedisConnectionFactory factory) {
    return (isLettuce(factory) || isJedis(factory)) && mayBeCluster(factory);
  }

  public static boolean mayReadFromReplicas(RedisConnectionFactory factory) {
    if (!isLettuce(factory)) {
      return !isJedis(factory);
    }
    var settings =
        ((LettuceConnectionFactory) SpringInternals.unwrapProxy(factory)).getClientConfiguration();
    // A mock has no settings.
    return settings != null && settings.getReadFrom().isPresent();
  }

  public static boolean isStopped(RedisConnectionFactory factory) {
    return factory instanceof Lifecycle lifecycle && !lifecycle.isRunning();
  }

  /** Checks the factory's type by name, because the client library may be missing. */
  static boolean isInstanceOf(String name, RedisConnectionFactory factory) {
    Class<?> type = SpringInternals.unwrapProxy(factory).getClass();
    while (type != null && !type.getName().equals(name)) {
      type = type.getSuperclass();
    }
    return type != null;
  }

  public static boolean isJedisOrRedisson(RedisConnectionFactory factory) {
    return isJedis(factory) || isInstanceOf(REDISSON_FACTORY_CLASS, factory);
  }
}
