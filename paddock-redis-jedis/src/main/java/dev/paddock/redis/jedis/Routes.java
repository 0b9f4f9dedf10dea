/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.CommandRouter;
import dev.paddock.spi.HintSubscription;
import java.util.Collection;
import java.util.function.Consumer;

/** Maps keys and pub/sub channels to servers. Thread-safe. */
interface Routes extends CommandRouter.ServerLookup<Node> {
  Collection<Node> nodes();

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage);

  default HintSubscription subscribeUnsharded(byte[] channel, Consumer<byte[]> onMessage) {
    return subscribe(channel, onMessage);
  }

  /** Replaces the pub/sub connections to a server. */
  void resubscribe(Node node);

  /** Closes all connections, which ends the pub/sub threads. */
  void close();
}
