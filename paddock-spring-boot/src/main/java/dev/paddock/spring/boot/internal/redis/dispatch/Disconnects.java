/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnection;

/**
 * Counts the broken connections of a client that resends unanswered commands. A command may have
 * run twice if the count changed meanwhile.
 */
public interface Disconnects {
  long count();

  /** Sends a blocking command. Override this to count connections that break while it runs. */
  default <T extends @Nullable Object> T send(
      RedisConnection connection, Function<RedisConnection, T> command) {
    return command.apply(connection);
  }

  default void close() {}
}
