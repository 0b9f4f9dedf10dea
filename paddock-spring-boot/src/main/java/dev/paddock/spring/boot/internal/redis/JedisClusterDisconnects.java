/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.redis.dispatch.Disconnects;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnection;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.RedisClusterClient;

/**
 * Counts the connections that a Jedis Cluster client destroys, as it does before each resend. If
 * the client gives up, clears the pools of the nodes whose connections broke.
 */
final class JedisClusterDisconnects implements Disconnects {
  private final AtomicLong count = new AtomicLong();

  @Override
  public long count() {
    return count.get();
  }

  @Override
  public <T extends @Nullable Object> T send(
      RedisConnection connection, Function<RedisConnection, T> command) {
    // Listing the pools blocks during a topology refresh, so do it here rather than in count().
    List<?> pools = List.copyOf(poolsOf(FactoryTraits.nativeClientOrNull(connection)));
    long[] before = countDestroyed(pools);
    try {
      T reply = command.apply(connection);
      if (!Arrays.equals(countDestroyed(pools), before)) {
        count.incrementAndGet();
      }
      return reply;
    } catch (RuntimeException e) {
      if (FactoryTransport.isUnanswered(e)) {
        long[] after = countDestroyed(pools);
        for (int i = 0; i < after.length; i++) {
          if (after[i] != before[i]) {
            JedisPools.clear(pools.get(i));
          }
        }
      }
      throw e;
    }
  }

  @SuppressWarnings("deprecation") // Spring Data Redis uses JedisCluster before 4.1.
  private static Collection<?> poolsOf(@Nullable Object client) {
    if (client instanceof JedisCluster cluster) {
      return cluster.getClusterNodes().values();
    }
    return client instanceof RedisClusterClient cluster
        ? cluster.getClusterNodes().values()
        : List.of();
  }

  private static long[] countDestroyed(Collection<?> pools) {
    return pools.stream()
        .mapToLong(pool -> JedisPools.commonsPoolOf(pool).getDestroyedCount())
        .toArray();
  }
}
