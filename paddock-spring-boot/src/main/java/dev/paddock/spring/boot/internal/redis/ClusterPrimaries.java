/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.spring.boot.internal.Logs;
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
    if (!FactoryTraits.isKnownCluster(route.factory())) {
      return completedFuture(true);
    }
    return route
        .sendUnordered(true, ClusterPrimaries::of, null)
        .thenCompose(nodes ->
            CompletableFuture.allOf(
                nodes.stream()
                    .map(node -> route.sendUnordered(true, redis -> check(redis, node), null))
                    .toArray(CompletableFuture[]::new)));
  }

  /**
   * Fails if a clear may have skipped a primary. With Jedis, Spring's KEYS leaves out a dead
   * primary without an error.
   */
  public static CompletableFuture<?> checkNoneSkipped(FactoryRoute route) {
    if (!route.hasPlainFactory() || !FactoryTraits.isJedis(route.factory())) {
      return completedFuture(true);
    }
    return checkAll(route)
        .whenComplete((up, failure) -> {
          if (failure == null) {
            route.warnedOfSkippedPrimary.set(false);
          } else if (!FactoryTraits.isStopped(route.factory())
              && !route.warnedOfSkippedPrimary.getAndSet(true)) {
            Logs.of(ClusterPrimaries.class)
                .warn(
                    "A Cluster primary does not answer, so a clear may have skipped its keys."
                        + " Paddock replays the clear of a cache. Call deleteMatching again"
                        + " yourself, unless return-when-queued is set.");
          }
        });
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
