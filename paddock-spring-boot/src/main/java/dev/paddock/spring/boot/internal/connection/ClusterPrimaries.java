/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.redis.RedisReplyException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;

/** Finds and checks the nodes of a Cluster that a clear has to reach. */
public final class ClusterPrimaries {
  private ClusterPrimaries() {}

  /**
   * Returns the primaries that may hold keys, or none outside a Cluster. A node that has failed
   * over or been reset stays listed as a primary without slots. A live primary without slots still
   * counts, because it may be importing its first slot.
   */
  static List<RedisClusterNode> of(RedisConnection connection) {
    List<RedisClusterNode> nodes = new ArrayList<>();
    if (connection instanceof RedisClusterConnection cluster) {
      cluster.clusterGetNodes().forEach(nodes::add);
    }
    nodes.removeIf(node -> !node.isMaster() || isGone(node));
    return nodes;
  }

  private static boolean isGone(RedisClusterNode node) {
    return (node.isMarkedAsFail() || !node.isConnected())
        && node.getSlotRange().getSlots().isEmpty();
  }

  /** Checks that every primary responds. An error reply counts as a response. */
  public static CompletableFuture<?> checkAll(FactoryRoute route) {
    if (!FactoryStores.isKnownCluster(route.factory())) {
      return completedFuture(true);
    }
    return route
        .sendUnordered(true, ClusterPrimaries::of, null)
        .thenCompose(
            nodes ->
                CompletableFuture.allOf(
                    nodes.stream()
                        .map(node -> route.sendUnordered(true, redis -> check(redis, node), null))
                        .toArray(CompletableFuture[]::new)));
  }

  private static boolean check(RedisConnection connection, RedisClusterNode node) {
    try {
      ((RedisClusterConnection) connection).serverCommands().dbSize(node);
    } catch (RuntimeException e) {
      if (!(FactoryTransport.translateException(e, true) instanceof RedisReplyException)) {
        throw e;
      }
    }
    return true;
  }
}
