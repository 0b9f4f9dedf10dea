/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.TopologyRefresh;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.event.ClusterTopologyChangedEvent;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;

/** Reads and refreshes the slot map of Lettuce's cluster client. Thread-safe. */
final class ClusterTopology {

  private static final System.Logger log = System.getLogger("dev.paddock.redis.lettuce");

  private final RedisClusterClient client;
  private final Redactor redactor;
  private final Runnable onRefreshed;
  private final TopologyRefresh topologyRefresh;
  private final Disposable eventSubscription;
  private volatile CompletionStage<?> lastRefresh = CompletableFuture.completedFuture(null);
  private volatile boolean closed;

  /**
   * Uses the topology of a client that has connected. Runs {@code onRefreshed} on a Lettuce thread
   * after each refresh, even a failed one.
   */
  @SuppressWarnings("deprecation") // Deprecated in Lettuce 7.9, but 6.6 lacks the replacement.
  ClusterTopology(
      Environment environment, RedisClusterClient client, Redactor redactor, Runnable onRefreshed) {
    // Refresh on the executor, because an application's client may block on DNS lookups.
    this.topologyRefresh =
        new TopologyRefresh(environment, environment.executor(), this::reloadPartitions);
    this.client = client;
    this.redactor = redactor;
    this.onRefreshed = onRefreshed;
    // Lettuce fires this event before it applies the new topology, which is too early to call
    // onRefreshed. Request a refresh instead, because every refresh ends by calling onRefreshed.
    this.eventSubscription =
        client
            .getResources()
            .eventBus()
            .get()
            .filter(ClusterTopologyChangedEvent.class::isInstance)
            .subscribe(event -> requestRefresh());
  }

  @Nullable RedisClusterNode primaryOf(int slot) {
    return client.getPartitions().getMasterBySlot(slot);
  }

  Set<String> nodeAddresses() {
    Set<String> names = new HashSet<>();
    for (RedisClusterNode node : client.getPartitions()) {
      names.add(RedisUris.address(node.getUri()));
    }
    return names;
  }

  Set<String> primaryAddresses() {
    Set<String> names = new HashSet<>();
    for (RedisClusterNode node : client.getPartitions()) {
      if (node.getRole().isUpstream() && !node.getSlots().isEmpty()) {
        names.add(RedisUris.address(node.getUri()));
      }
    }
    return names;
  }

  void requestRefresh() {
    if (!closed) {
      topologyRefresh.request();
    }
  }

  private CompletionStage<?> reloadPartitions() {
    if (closed) {
      return lastRefresh;
    }
    CompletionStage<?> started =
        CompletableFuture.completedFuture(client)
            .thenCompose(RedisClusterClient::refreshPartitionsAsync);
    lastRefresh = started;
    return started.whenComplete((nothing, failed) -> {
      if (failed != null) {
        log.log(
            System.Logger.Level.DEBUG,
            () -> "the topology of the cluster can't be read: " + redactor.redactedSummary(failed));
      }
      onRefreshed.run();
    });
  }

  /**
   * Returns the host by which Lettuce knows a node. Lettuce reads IP addresses from CLUSTER NODES,
   * while redirects may carry announced host names. Blocks to resolve such a name.
   */
  String resolveToKnownHost(String host, int port) {
    if (client.getPartitions().getPartition(host, port) != null) {
      return host;
    }
    List<String> candidates =
        client.getPartitions().stream()
            .map(RedisClusterNode::getUri)
            .filter(uri -> uri.getPort() == port)
            .map(RedisURI::getHost)
            .toList();
    try {
      List<InetAddress> addresses = List.of(InetAddress.getAllByName(host));
      for (String candidate : candidates) {
        if (addresses.contains(InetAddress.getByName(candidate))) {
          return candidate;
        }
      }
    } catch (UnknownHostException e) {
      log.log(System.Logger.Level.DEBUG, "cannot resolve the target of a redirect", e);
    }
    // No address matched, so guess by the port. A wrong node just redirects the command again.
    return candidates.size() == 1 ? candidates.get(0) : host;
  }

  /** Stops refreshing. The stage completes normally once the last refresh has ended. */
  CompletionStage<Void> close() {
    closed = true;
    eventSubscription.dispose();
    return lastRefresh.handle((nothing, failed) -> null);
  }
}
