/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.concurrent.CompletableFuture;

/** The server that a {@link LettuceTransport} sends its commands to. Thread-safe. */
interface PrimaryConnection {
  RedisURI uri();

  StatefulRedisConnection<byte[], byte[]> connection();

  /** Starts reporting the connection's state to the gate, and failovers to {@code onFailover}. */
  void startReportingTo(CommandGate gate, Runnable onFailover);

  CompletableFuture<?> close();

  record FixedPrimary(RedisURI uri, StatefulRedisConnection<byte[], byte[]> connection)
      implements PrimaryConnection {
    @Override
    public void startReportingTo(CommandGate gate, Runnable onFailover) {
      connection.addListener(gate);
    }

    @Override
    public CompletableFuture<?> close() {
      return ConnectionUtils.close(connection);
    }
  }
}
