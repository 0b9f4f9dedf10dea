/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** One pub/sub connection of a client library. It never reconnects, and no method blocks. */
public interface PubSubConnection {
  /** Sends SUBSCRIBE or UNSUBSCRIBE, or their sharded forms. */
  void send(boolean subscribe, byte[] channel);

  /** Closes the connection. Idempotent. */
  CompletionStage<?> close();

  @FunctionalInterface
  interface Connector {
    /** Starts to connect without blocking, and reports success or failure to {@code listener}. */
    void connect(Listener listener);
  }

  /** Receives the events of one connection. Its methods may be called on any thread. */
  interface Listener {
    void onOpened(PubSubConnection connection);

    void onMessage(byte[] channel, byte[] message);

    /** Called when the server has confirmed or ended a subscription. */
    void onSubscriptionChanged(byte[] channel, boolean subscribed);

    void onCommandRejected(byte[] channel, String error);

    /** Called when the connection is lost or could not be opened. Only the first call counts. */
    void onConnectionFailed(@Nullable Throwable cause);
  }
}
