/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;

/** Lists the shards of a Cluster for {@link ShardWorkers}, which calls it on one thread. */
public interface ShardFinder {
  /**
   * Returns the primaries with their slots. May block.
   *
   * @param silentIds the IDs of the primaries that do not answer, and may have been replaced
   */
  List<RedisClusterNode> primaries(RedisConnection connection, Set<String> silentIds);

  static RedisClusterNode primary(String id, Collection<Integer> slots) {
    return RedisClusterNode.newRedisClusterNode()
        .withId(id)
        .serving(new RedisClusterNode.SlotRange(slots))
        .build();
  }
}
