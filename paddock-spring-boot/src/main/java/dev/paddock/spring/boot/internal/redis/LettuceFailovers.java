/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Comparator.comparing;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.spring.boot.internal.redis.dispatch.ShardFinder;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.async.RedisAdvancedClusterAsyncCommands;
import io.lettuce.core.cluster.models.partitions.ClusterPartitionParser;
import io.lettuce.core.cluster.models.partitions.Partitions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Finds the Cluster failovers that the application's Lettuce client has missed. By default, that
 * client never reads the topology again, and a silent primary cannot redirect it.
 *
 * <p>While a shard is silent, this class asks another node which replica has taken over, so that
 * locks can address that <em>successor</em> by its ID. It does not refresh the client's topology,
 * which would reroute the application's commands, and would itself wait for the silent node.
 */
final class LettuceFailovers implements ShardFinder {
  private static final long TIMEOUT_SECONDS = 2;

  private final LettuceConnectionFactory factory;

  /** The ID of each successor, by the ID of the node that the client takes for the primary. */
  private volatile Map<String, String> successorIds = Map.of();

  /** Selects the node to ask, which changes only after a failure, as each costs a connection. */
  private int failedReads;

  LettuceFailovers(RedisConnectionFactory factory) {
    this.factory = (LettuceConnectionFactory) factory;
  }

  /** Returns the ID of a key's primary if the client would choose another node, or else null. */
  @Nullable String successorFor(byte[] key) {
    Map<String, String> successors = successorIds;
    if (successors.isEmpty()) {
      return null;
    }
    var assumed = clientTopology().getPartitionBySlot(SlotHash.getSlot(key));
    return assumed == null ? null : successors.get(assumed.getNodeId());
  }

  @Override
  public List<RedisClusterNode> primaries(RedisConnection connection, Set<String> silentIds) {
    if ((silentIds.isEmpty() && successorIds.isEmpty())
        || !(FactoryTraits.nativeClientOrNull(connection)
            instanceof RedisAdvancedClusterAsyncCommands<?, ?> commands)) {
      return ClusterPrimaries.of(connection);
    }
    Partitions assumed = clientTopology();
    Partitions actual = readTopology(commands, nodesToAsk(assumed, silentIds));
    successorIds = findSuccessors(assumed, actual);
    return actual.stream()
        .filter(node -> !node.getSlots().isEmpty())
        .map(node -> ShardFinder.primary(node.getNodeId(), node.getSlots()))
        .toList();
  }

  private Partitions clientTopology() {
    return ((RedisClusterClient) requireNonNull(factory.getNativeClient())).getPartitions();
  }

  /** Returns the IDs of the nodes that may answer. Primaries come first. */
  private List<String> nodesToAsk(Partitions assumed, Set<String> silentIds) {
    return assumed.stream()
        .sorted(comparing(node -> node.getSlots().isEmpty()))
        .map(node -> node.getNodeId())
        .filter(id -> !silentIds.contains(id) && !successorIds.containsKey(id))
        .toList();
  }

  private Partitions readTopology(
      RedisAdvancedClusterAsyncCommands<?, ?> commands, List<String> nodeIds) {
    if (nodeIds.isEmpty()) {
      throw new IllegalStateException("every node of the Cluster is silent");
    }
    String id = nodeIds.get(Math.floorMod(failedReads, nodeIds.size()));
    try {
      return ClusterPartitionParser.parse(
          LettuceFutures.awaitOrCancel(
              commands.getConnection(id).clusterNodes(), TIMEOUT_SECONDS, SECONDS));
    } catch (RuntimeException e) {
      failedReads++;
      throw e;
    }
  }

  /** Leaves out a successor that the client does not know, because it cannot connect to that. */
  private static Map<String, String> findSuccessors(Partitions assumed, Partitions actual) {
    Map<String, String> successors = new HashMap<>();
    for (var former : assumed) {
      var now = actual.getPartitionByNodeId(former.getNodeId());
      if (!former.getSlots().isEmpty() && (now == null || now.getSlots().isEmpty())) {
        var successor = actual.getPartitionBySlot(former.getSlots().get(0));
        if (successor != null && assumed.getPartitionByNodeId(successor.getNodeId()) != null) {
          successors.put(former.getNodeId(), successor.getNodeId());
        }
      }
    }
    return Map.copyOf(successors);
  }
}
