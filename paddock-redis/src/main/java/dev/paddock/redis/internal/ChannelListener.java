/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

@FunctionalInterface
public interface ChannelListener {
  /** Receives a message. An empty one means that messages may have been missed. */
  void onMessage(byte[] message);

  /**
   * Called if the subscription ends or cannot begin, unless the subscriber itself closed it.
   *
   * @param refused whether the ACL forbids the channel, so that retrying is pointless
   */
  default void onSubscriptionLost(boolean refused) {}
}
