/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.stream.Collectors.toSet;

import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.data.redis.connection.NamedNode;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ReflectionUtils;

/**
 * Works out where a connection factory points.
 *
 * <p>Never ask a factory for {@code getStandaloneConfiguration()} elsewhere. Unless a Lettuce
 * factory's constructor took exactly that type, the getter returns an unused default for
 * localhost:6379. The configuration in use is in a private field, which a proxy does not share with
 * its target.
 */
public final class FactoryAddress {
  private record Address(String host, int port, int database) {}

  private FactoryAddress() {}

  /**
   * Returns the factory that a proxy leads to now. This may create a scoped bean, which can block.
   */
  static RedisConnectionFactory currentTarget(RedisConnectionFactory factory) {
    if (!(factory instanceof Advised proxy)) {
      return factory;
    }
    TargetSource source = proxy.getTargetSource();
    try {
      if (!(source.getTarget() instanceof RedisConnectionFactory target)) {
        return factory;
      }
      source.releaseTarget(target);
      return currentTarget(target);
    } catch (Exception e) {
      throw e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
    }
  }

  /** Returns the configuration that a Lettuce factory uses, or null if it hides it or has none. */
  static @Nullable RedisConfiguration lettuceConfiguration(RedisConnectionFactory factory) {
    var lettuce = (LettuceConnectionFactory) currentTarget(factory);
    Method getter = ReflectionUtils.findMethod(lettuce.getClass(), "getStandaloneConfiguration");
    if (getter == null || getter.getDeclaringClass() == LettuceConnectionFactory.class) {
      return SpringInternals.lettuceConfiguration(lettuce);
    }
    // This subclass may forward its getters to another factory, and leave its own field unused.
    if (lettuce.isClusterAware()) {
      return lettuce.getClusterConfiguration();
    }
    if (lettuce.isRedisSentinelAware()) {
      return lettuce.getSentinelConfiguration();
    }
    RedisConfiguration socket = lettuce.getSocketConfiguration();
    return socket != null ? socket : lettuce.getStandaloneConfiguration();
  }

  /**
   * Returns whether a Lettuce factory's settings tell where its connections go. They do not if a
   * setter was called after the client had been created, or if a subclass creates a client for
   * another Redis. An inline mock has no settings at all, and those of a Unix socket name no
   * address that Paddock's own connections can use.
   */
  static boolean areLettuceSettingsReliable(RedisConnectionFactory factory) {
    RedisConfiguration settings = lettuceConfiguration(factory);
    if (settings == null || RedisConfiguration.isDomainSocketConfiguration(settings)) {
      return false;
    }
    var lettuce = (LettuceConnectionFactory) factory;
    Set<String> servers = serverNames(settings);
    // The client of a static list has no address.
    RedisURI uri =
        !servers.isEmpty() && lettuceClientOrNull(lettuce) instanceof RedisClient client
            ? SpringInternals.lettuceUri(client, RedisURI.class)
            : null;
    if (uri != null) {
      return servers.equals(serverNamesOfUri(uri)) && uri.getDatabase() == lettuce.getDatabase();
    }
    Method creator = ReflectionUtils.findMethod(lettuce.getClass(), "createClient");
    return creator == null || creator.getDeclaringClass() == LettuceConnectionFactory.class;
  }

  /** Returns a Lettuce factory's client, or null unless the factory is running. */
  static @Nullable Object lettuceClientOrNull(LettuceConnectionFactory factory) {
    try {
      return factory.getNativeClient();
    } catch (IllegalStateException notRunning) {
      return null;
    }
  }

  /** Returns whether a Lettuce factory has a fixed list of a primary and its replicas. */
  static boolean isStaticList(RedisConnectionFactory lettuce) {
    return lettuceConfiguration(lettuce)
        instanceof RedisConfiguration.StaticMasterReplicaConfiguration;
  }

  /**
   * Returns the configuration of a factory's single server. For another topology, returns the
   * unused default, and for a factory that is neither Lettuce's nor Jedis's, null.
   */
  public static @Nullable RedisStandaloneConfiguration standaloneOrDefault(
      RedisConnectionFactory factory) {
    return FactoryTraits.isLettuce(factory)
            && lettuceConfiguration(factory) instanceof RedisStandaloneConfiguration server
        ? server
        : reportedStandalone(factory);
  }

  /** Returns what the factory's getter reports. Use it only for names, never to connect. */
  public static @Nullable RedisStandaloneConfiguration reportedStandalone(
      RedisConnectionFactory factory) {
    if (FactoryTraits.isLettuce(factory)) {
      return ((LettuceConnectionFactory) currentTarget(factory)).getStandaloneConfiguration();
    }
    return FactoryTraits.isJedis(factory)
        ? ((JedisConnectionFactory) currentTarget(factory)).getStandaloneConfiguration()
        : null;
  }

  /** Supplies the current server and database, or a constant if the factory hides them. */
  static Supplier<Object> supplier(RedisConnectionFactory factory, boolean plain) {
    Object target = SpringInternals.unwrapProxy(factory);
    if (!plain && Interception.interceptingClassName(target.getClass(), Set.of()) != null) {
      return () -> "";
    }
    if (RefreshScopedFactory.matches(factory)) {
      return () -> supplier(currentTarget(factory), true).get();
    }
    // Each command calls the supplier, so use the getters that do read the right configuration.
    if (FactoryTraits.isLettuce(factory)) {
      var lettuce = (LettuceConnectionFactory) target;
      return () -> new Address(lettuce.getHostName(), lettuce.getPort(), lettuce.getDatabase());
    }
    if (FactoryTraits.isJedis(factory)) {
      var jedis = (JedisConnectionFactory) target;
      return () -> new Address(jedis.getHostName(), jedis.getPort(), jedis.getDatabase());
    }
    return () -> "";
  }

  /**
   * Returns the addresses of a configuration's server, seed nodes or Sentinels. Configurations that
   * have one in common lead to the same Redis.
   */
  static Set<String> serverNames(@Nullable RedisConfiguration configuration) {
    if (configuration instanceof RedisSentinelConfiguration sentinels) {
      NamedNode primary = sentinels.getMaster();
      return nodeNames((primary == null ? "" : primary.getName()) + "@", sentinels.getSentinels());
    }
    if (configuration instanceof RedisClusterConfiguration cluster) {
      return nodeNames("", cluster.getClusterNodes());
    }
    return configuration instanceof RedisStandaloneConfiguration server
        ? Set.of(server.getHostName() + ":" + server.getPort())
        : Set.of();
  }

  private static Set<String> serverNamesOfUri(RedisURI uri) {
    return uri.getSentinels().isEmpty()
        ? Set.of(uri.getHost() + ":" + uri.getPort())
        : uri.getSentinels().stream()
            .map(node -> uri.getSentinelMasterId() + "@" + node.getHost() + ":" + node.getPort())
            .collect(toSet());
  }

  private static Set<String> nodeNames(String prefix, Collection<RedisNode> nodes) {
    return nodes.stream()
        .map(node -> prefix + node.getHost() + ":" + node.getPort())
        .collect(toSet());
  }
}
