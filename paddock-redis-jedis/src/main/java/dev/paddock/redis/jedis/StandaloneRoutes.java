/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.HintSubscription;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

final class StandaloneRoutes implements Routes {
  private final Node node;
  private final Subscriptions subscriptions;

  StandaloneRoutes(StoreContext context, NodePool connections) {
    this.node = new Node(context, connections, this);
    this.subscriptions =
        context.newSubscriptions(
            false, "Redis at " + connections.serverName(), connections::openForPubSub);
  }

  @Override
  public Node primary(int slot) {
    return node;
  }

  @Override
  public Collection<Node> nodes() {
    return List.of(node);
  }

  @Override
  public void refreshTopology() {}

  @Override
  public void resubscribe(Node server) {
    subscriptions.reconnect();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage::accept);
  }

  @Override
  public void close() {
    subscriptions.close();
    node.close();
  }
}
