/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.SpringInternals;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * A second connection from the application's Lettuce client. It is used when the shared connection
 * hangs on a frozen server or is waiting to reconnect. Jedis and Redisson need no spare, because
 * they open new connections by themselves.
 */
public final class SpareRoute implements AutoCloseable {

  private final SpareConnection connection;
  private final FactoryRoute route;

  private SpareRoute(SpareConnection connection) {
    this.connection = connection;
    this.route = FactoryRoute.newAddressFollowingRoute(connection, false);
  }

  /** Returns a route that connects lazily, or null if the factory does not support one. */
  public static @Nullable SpareRoute of(FactoryRoute usual) {
    return isSupported(usual.factory()) ? new SpareRoute(new SpareConnection(usual)) : null;
  }

  public static boolean isSupported(RedisConnectionFactory factory) {
    return FactoryTraits.isLettuce(factory)
        && Interception.interceptingClassName(factory.getClass(), Set.of()) == null
        && SpareConnection.reachesPrimary(SpringInternals.unwrapProxy(factory));
  }

  public FactoryRoute route() {
    return route;
  }

  @Override
  public void close() {
    route.close();
    connection.close();
  }
}
