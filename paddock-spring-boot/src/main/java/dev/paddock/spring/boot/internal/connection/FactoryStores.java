/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import dev.paddock.redis.RedisFillStore;
import dev.paddock.redis.RedisLeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spring.boot.internal.Capabilities;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.util.Arrays;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Chooses how to reach the Redis behind a connection factory. */
public final class FactoryStores {
  public static final String LETTUCE =
      "org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory";
  static final String JEDIS =
      "org.springframework.data.redis.connection.jedis.JedisConnectionFactory";

  private static final Set<String> STANDARD =
      Set.of(LETTUCE, JEDIS, "org.redisson.spring.data.connection.RedissonConnectionFactory");

  /** The methods by which a subclass could choose a server or database. */
  private static final Pattern ROUTING = Pattern.compile("Connect|Database");

  private FactoryStores() {}

  /** Paddock's own caches read on any thread, so they accept no factory that might route. */
  public static StoreFactory forOwnCaches(@Nullable RedisConnectionFactory factory) {
    RedisConnectionFactory target = unproxied(factory);
    return target != null && lendsConnections(target)
        ? through(target)
        : new PaddockConnections(() -> target).store();
  }

  /** Locks are renewed on any thread, so they follow the same rule. */
  public static LeaseStoreFactory forLocks(@Nullable RedisConnectionFactory factory) {
    RedisConnectionFactory target = unproxied(factory);
    return target != null && lendsConnections(target)
        ? (environment, options) ->
            RedisLeaseStore.open(new FactoryTransport(target), environment, options)
        : new PaddockConnections(() -> target).leases();
  }

  /** Whether Paddock uses the factory's connections instead of opening its own. */
  private static boolean lendsConnections(RedisConnectionFactory factory) {
    return isJedisOrRedisson(factory)
        || (!Capabilities.OWN_LETTUCE_CONNECTIONS && isLettuce(factory) && isStandard(factory));
  }

  private static @Nullable RedisConnectionFactory unproxied(
      @Nullable RedisConnectionFactory factory) {
    return factory == null ? null : (RedisConnectionFactory) SpringInternals.unproxied(factory);
  }

  static boolean isLettuce(RedisConnectionFactory factory) {
    return isA(LETTUCE, factory);
  }

  /** Returns the server settings of a Lettuce or Jedis factory, or else null. */
  public static @Nullable RedisStandaloneConfiguration standalone(RedisConnectionFactory factory) {
    Object target = SpringInternals.unproxied(factory);
    if (isLettuce(factory)) {
      return ((LettuceConnectionFactory) target).getStandaloneConfiguration();
    }
    return isA(JEDIS, factory)
        ? ((JedisConnectionFactory) target).getStandaloneConfiguration()
        : null;
  }

  /** Only Lettuce's and Jedis's factories say that they reach a single primary. */
  public static boolean mayBeCluster(RedisConnectionFactory factory) {
    Object target = SpringInternals.unproxied(factory);
    if (isLettuce(factory)) {
      return ((LettuceConnectionFactory) target).isClusterAware();
    }
    return !isA(JEDIS, factory) || ((JedisConnectionFactory) target).isRedisClusterAware();
  }

  public static boolean isStopped(RedisConnectionFactory factory) {
    return factory instanceof Lifecycle lifecycle && !lifecycle.isRunning();
  }

  /** Compares names, because the client may be missing. */
  static boolean isA(String name, RedisConnectionFactory factory) {
    Class<?> type = SpringInternals.unproxied(factory).getClass();
    while (type != null && !type.getName().equals(name)) {
      type = type.getSuperclass();
    }
    return type != null;
  }

  public static boolean isJedisOrRedisson(RedisConnectionFactory factory) {
    String type = SpringInternals.unproxied(factory).getClass().getName();
    return STANDARD.contains(type) && !type.equals(LETTUCE);
  }

  private static StoreFactory through(RedisConnectionFactory factory) {
    return (environment, options) ->
        RedisFillStore.open(new FactoryTransport(factory), environment, options);
  }

  /** Whether every thread reaches the same database. A custom factory may route by tenant. */
  public static boolean isStandard(RedisConnectionFactory factory) {
    Class<?> type = SpringInternals.unproxied(factory).getClass();
    while (type != null && !STANDARD.contains(type.getName())) {
      if (Arrays.stream(type.getDeclaredMethods())
          .anyMatch(method -> ROUTING.matcher(method.getName()).find())) {
        return false;
      }
      type = type.getSuperclass();
    }
    return type != null;
  }
}
