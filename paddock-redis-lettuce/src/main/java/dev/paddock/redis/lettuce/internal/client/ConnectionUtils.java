/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.api.StatefulConnection;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

final class ConnectionUtils {
  private ConnectionUtils() {}

  /**
   * If the connection closes during the handshake, tries once more. Lettuce sometimes reports a
   * refused password only as a closed connection.
   */
  static <T> T retryIfClosedEarly(Callable<T> attempt) throws Exception {
    try {
      return attempt.call();
    } catch (Exception e) {
      if (!ConnectErrors.wasClosedBeforeReply(e)) {
        throw e;
      }
      return attempt.call();
    }
  }

  /**
   * Runs {@code connect} on the executor, because it may block to resolve host names. Calls {@code
   * done} once with the connection or the failure, even if {@code connect} throws.
   */
  static <C> void connectInBackground(
      Environment environment,
      Supplier<CompletionStage<C>> connect,
      BiConsumer<@Nullable C, @Nullable Throwable> callback) {
    try {
      environment
          .executor()
          .execute(() -> {
            try {
              connect.get().whenComplete(callback);
            } catch (RuntimeException e) {
              callback.accept(null, e);
            }
          });
    } catch (RejectedExecutionException e) {
      callback.accept(null, e);
    }
  }

  /** Closes a connection if necessary. Lettuce logs a warning if one is closed twice. */
  static CompletableFuture<Void> close(StatefulConnection<?, ?> connection) {
    return isClosed(connection) ? CompletableFuture.completedFuture(null) : connection.closeAsync();
  }

  /** Throws if the client was shut down. Connecting with it would make Netty log stack traces. */
  static void requireClientRunning(StatefulConnection<?, ?> connection) {
    if (isClosed(connection)) {
      throw new IllegalStateException("the client is closed");
    }
  }

  private static boolean isClosed(StatefulConnection<?, ?> connection) {
    return connection instanceof RedisChannelHandler<?, ?> handler && handler.isClosed();
  }
}
