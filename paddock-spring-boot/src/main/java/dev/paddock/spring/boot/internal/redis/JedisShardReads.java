/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisConnection;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.providers.ClusterConnectionProvider;

/**
 * Reads many keys of a Jedis Cluster with one pipeline for each shard, on the calling thread.
 * Spring's {@code mGet} would start a thread for each key.
 */
public final class JedisShardReads {
  private JedisShardReads() {}

  /**
   * Returns each key's value, or null for all after any error. The caller must then read the keys
   * one by one, which lets Jedis follow a redirection or a failover, and report the error.
   */
  public static @Nullable List<byte @Nullable []> read(RedisConnection redis, byte[][] keys) {
    ClusterConnectionProvider table = JedisSlots.tableOf(redis);
    if (table == null) {
      return null;
    }
    Map<HostAndPort, List<Integer>> indexesByShard = new LinkedHashMap<>();
    for (int i = 0; i < keys.length; i++) {
      HostAndPort shard = table.getNode(ClusterSlotHashUtil.calculateSlot(keys[i]));
      if (shard == null) {
        return null;
      }
      indexesByShard.computeIfAbsent(shard, _ -> new ArrayList<>()).add(i);
    }
    byte[][] values = new byte[keys.length][];
    try {
      indexesByShard.forEach((shard, indexes) -> {
        try (Connection connection = table.getConnection(shard)) {
          indexes.forEach(i -> connection.sendCommand(Protocol.Command.GET, keys[i]));
          List<Object> replies = connection.getMany(indexes.size());
          for (int i = 0; i < indexes.size(); i++) {
            if (replies.get(i) instanceof JedisException error) {
              throw error;
            }
            values[indexes.get(i)] = (byte[]) replies.get(i);
          }
        }
      });
    } catch (JedisException e) {
      return null;
    }
    return Arrays.<byte @Nullable []>asList(values);
  }
}
