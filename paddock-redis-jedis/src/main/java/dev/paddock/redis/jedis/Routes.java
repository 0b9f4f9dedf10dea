/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.Router;
import dev.paddock.spi.HintSubscription;
import java.util.Collection;
import java.util.function.Consumer;

/** Knows which server has a key, and where subscriptions go. Thread-safe. */
interface Routes extends Router.Servers<Node> {
  Collection<Node> nodes();

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage);

  /** Subscribes to a channel of plain messages, whichever server sends them. */
  default HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return subscribe(channel, onMessage);
  }

  /** Replaces the pub/sub connections to a server. */
  void resubscribe(Node node);

  /** Closes all connections, which ends the pub/sub threads. */
  void close();
}
