/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.SlotSubscriptions;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.HintSubscription;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Manages a store's pub/sub subscriptions on a cluster. Thread-safe. */
final class ClusterHints {
  /*
   * Since Redis 7, a channel belongs to a slot, and only that slot's shard carries its messages.
   * So each primary with subscribers needs its own connection and thread. Older versions broadcast
   * every message, so the slot's primary works there too.
   */

  private final Opening opening;
  private final boolean sharded;
  private final ClusterRoutes routes;
  private final ConcurrentHashMap<Node, Subscriptions> shards = new ConcurrentHashMap<>();
  private final SlotSubscriptions<Node> waits;
  private volatile boolean closed;

  ClusterHints(Opening opening, boolean sharded, ClusterRoutes routes) {
    this.waits =
        new SlotSubscriptions<>(
            opening.environment(),
            opening.options().commandTimeout().toNanos(),
            routes,
            (node, channel, listener) -> channels(node).subscribe(channel, listener));
    this.opening = opening;
    this.sharded = sharded;
    this.routes = routes;
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return waits.subscribe(channel, onMessage);
  }

  /** Moves subscriptions to the current primaries of their slots. */
  void topologyChanged() {
    shards.forEach(
        (node, channels) -> {
          if (!routes.isMaster(node) && shards.remove(node, channels)) {
            channels.close();
          }
        });
    waits.topologyChanged();
  }

  private Subscriptions channels(Node node) {
    Subscriptions channels =
        shards.computeIfAbsent(
            node,
            absent ->
                opening.hints(sharded, "Redis at " + node.name(), () -> routes.connect(node)));
    if (closed) {
      channels.close();
    }
    return channels;
  }

  void reconnect(Node node) {
    Subscriptions channels = shards.get(node);
    if (channels != null) {
      channels.reconnect();
    }
  }

  void close() {
    closed = true;
    waits.close();
    shards.values().forEach(Subscriptions::close);
  }
}
