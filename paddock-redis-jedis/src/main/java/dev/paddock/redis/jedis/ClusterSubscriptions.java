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
final class ClusterSubscriptions {
  /*
   * Since Redis 7, a channel belongs to a slot, and only that slot's shard carries its messages. So
   * each primary with subscribers needs its own connection and thread. Older versions broadcast
   * every message, so subscribing on the slot's primary works for them too.
   */

  private final StoreContext context;
  private final boolean sharded;
  private final ClusterRoutes routes;
  private final ConcurrentHashMap<Node, Subscriptions> subscriptionsByNode =
      new ConcurrentHashMap<>();
  private final SlotSubscriptions<Node> slotSubscriptions;
  private volatile boolean closed;

  ClusterSubscriptions(StoreContext context, boolean sharded, ClusterRoutes routes) {
    this.slotSubscriptions =
        new SlotSubscriptions<>(
            context.environment(),
            context.options().commandTimeout().toNanos(),
            routes,
            (node, channel, listener) ->
                getOrCreateSubscriptions(node).subscribe(channel, listener));
    this.context = context;
    this.sharded = sharded;
    this.routes = routes;
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return slotSubscriptions.subscribe(channel, onMessage);
  }

  void moveToCurrentPrimaries() {
    subscriptionsByNode.forEach((node, channels) -> {
      if (!routes.ownsSlots(node) && subscriptionsByNode.remove(node, channels)) {
        channels.close();
      }
    });
    slotSubscriptions.resubscribeMovedSlots();
  }

  private Subscriptions getOrCreateSubscriptions(Node node) {
    Subscriptions subscriptions =
        subscriptionsByNode.computeIfAbsent(
            node,
            absent ->
                context.newSubscriptions(
                    sharded, "Redis at " + node.name(), () -> routes.connect(node)));
    if (closed) {
      subscriptions.close();
    }
    return subscriptions;
  }

  void reconnect(Node node) {
    Subscriptions subscriptions = subscriptionsByNode.get(node);
    if (subscriptions != null) {
      subscriptions.reconnect();
    }
  }

  void close() {
    closed = true;
    slotSubscriptions.close();
    subscriptionsByNode.values().forEach(Subscriptions::close);
  }
}
