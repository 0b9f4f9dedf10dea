/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.concurrent.CompletableFuture;

/** The server that a {@link LettuceTransport} sends its commands to. Thread-safe. */
interface Primary {
  RedisURI uri();

  StatefulRedisConnection<byte[], byte[]> connection();

  /** Starts reporting the connection's state to the gate, and failovers to {@code onFailover}. */
  void serve(Link gate, Runnable onFailover);

  CompletableFuture<?> close();

  record Fixed(RedisURI uri, StatefulRedisConnection<byte[], byte[]> connection)
      implements Primary {
    @Override
    public void serve(Link gate, Runnable onFailover) {
      connection.addListener(gate);
    }

    @Override
    public CompletableFuture<?> close() {
      return ConnectionUtils.close(connection);
    }
  }
}
