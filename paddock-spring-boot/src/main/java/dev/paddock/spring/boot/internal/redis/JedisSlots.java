/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.redis.dispatch.ShardFinder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.providers.ClusterConnectionProvider;

/**
 * Reads the shards from Jedis's own table of slots, and renews that table while a shard is silent.
 *
 * <p>Jedis itself renews the table only when one command has failed twice within ten seconds.
 * Commands that queue for a dead node's pool take longer than that, so under traffic it notices a
 * failover late.
 */
final class JedisSlots implements ShardFinder {
  private int renewals;

  @Override
  public List<RedisClusterNode> primaries(RedisConnection connection, Set<String> silentIds) {
    ClusterConnectionProvider table = tableOf(connection);
    if (table == null) {
      return ClusterPrimaries.of(connection);
    }
    if (!silentIds.isEmpty()) {
      renew(table, silentIds);
    }
    return slotsByPrimary(table).entrySet().stream()
        .map(shard -> ShardFinder.primary(shard.getKey().toString(), shard.getValue()))
        .toList();
  }

  /** Returns null if the connection does not reveal its table of slots. */
  static @Nullable ClusterConnectionProvider tableOf(RedisConnection connection) {
    return FactoryTraits.nativeClientOrNull(connection) instanceof UnifiedJedis client
            && SpringInternals.readJedisField(client, "provider")
                instanceof ClusterConnectionProvider table
        ? table
        : null;
  }

  /**
   * Asks the primaries in turn, except for the silent ones. Left to choose, Jedis may wait for a
   * dead node's pool, and skips all other renewals of the table meanwhile.
   */
  private void renew(ClusterConnectionProvider table, Set<String> silentIds) {
    List<HostAndPort> others =
        slotsByPrimary(table).keySet().stream()
            .filter(node -> !silentIds.contains(node.toString()))
            .toList();
    if (others.isEmpty()) {
      table.renewSlotCache();
    } else {
      HostAndPort node = others.get(Math.floorMod(renewals++, others.size()));
      try (Jedis asked = JedisPools.openUnpooled(poolOf(table, node))) {
        table.renewSlotCache(asked.getConnection());
      }
    }
  }

  /** Returns a node's pool. Borrowing makes Jedis create one for a node that has no slots yet. */
  static Object poolOf(ClusterConnectionProvider table, HostAndPort node) {
    if (!table.getNodes().containsKey(node.toString())) {
      table.getConnection(node).close();
    }
    return requireNonNull(table.getNodes().get(node.toString()));
  }

  private static Map<HostAndPort, List<Integer>> slotsByPrimary(ClusterConnectionProvider table) {
    Map<HostAndPort, List<Integer>> slots = new LinkedHashMap<>();
    for (int slot = 0; slot < ClusterSlotHashUtil.SLOT_COUNT; slot++) {
      HostAndPort node = table.getNode(slot);
      if (node != null) {
        slots.computeIfAbsent(node, first -> new ArrayList<>()).add(slot);
      }
    }
    return slots;
  }
}
