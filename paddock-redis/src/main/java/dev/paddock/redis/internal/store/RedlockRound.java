/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.spi.Environment;
import java.util.Arrays;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request to several servers concurrently. For each server, the listener gets one reply,
 * failure or timeout. Replies that arrive after a timeout or after the round are reported as late.
 */
final class RedlockRound<T> {
  /** Receives the results of a round, one at a time, on the round's {@link SerialExecutor}. */
  interface Listener<T> {
    void onResult(RedlockServer server, @Nullable T reply, @Nullable StoreException error);

    default void onLateReply(RedlockServer server, T reply) {}
  }

  private final SerialExecutor serial;
  private final Environment environment;
  private final Collection<RedlockServer> servers;
  private final long timeoutNanos;
  private final Function<RedlockServer, CompletionStage<T>> sendRequest;
  private final Listener<T> listener;
  private final boolean[] awaitsReply;
  private Environment.@Nullable Timer timer;
  private boolean ended;

  RedlockRound(
      SerialExecutor serial,
      Environment environment,
      Collection<RedlockServer> servers,
      int groupSize,
      long timeoutNanos,
      Function<RedlockServer, CompletionStage<T>> sendRequest,
      Listener<T> listener) {
    this.serial = serial;
    this.environment = environment;
    this.servers = servers;
    this.timeoutNanos = timeoutNanos;
    this.sendRequest = sendRequest;
    this.listener = listener;
    this.awaitsReply = new boolean[groupSize];
  }

  /** Sends the requests. Must run on {@code serial}, so that no reply is handled meanwhile. */
  void start() {
    for (RedlockServer server : servers) {
      awaitsReply[server.index()] = true;
    }
    try {
      timer =
          environment.schedule(() -> serial.execute(this::onTimeout), Math.max(0, timeoutNanos));
    } catch (RejectedExecutionException e) {
      // Continue without a timeout. The store is closing, which fails the requests anyway.
      timer = null;
    }
    for (RedlockServer server : servers) {
      CompletionStage<T> stage;
      try {
        stage = sendRequest.apply(server);
      } catch (RuntimeException e) {
        stage = CompletableFuture.failedFuture(e);
      }
      stage.whenComplete((reply, error) -> serial.execute(() -> onResponse(server, reply, error)));
    }
  }

  private void onResponse(RedlockServer server, @Nullable T reply, @Nullable Throwable error) {
    if (ended || !awaitsReply[server.index()]) {
      if (reply != null) {
        listener.onLateReply(server, reply);
      }
      return;
    }
    awaitsReply[server.index()] = false;
    listener.onResult(
        server,
        reply,
        error == null ? null : StoreErrors.of("a request", server, FutureErrors.unwrapAll(error)));
  }

  private void onTimeout() {
    for (RedlockServer server : servers) {
      if (!ended && awaitsReply[server.index()]) {
        awaitsReply[server.index()] = false;
        listener.onResult(
            server,
            null,
            StoreFailures.unknownOutcome(
                "no answer within " + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms"));
      }
    }
  }

  void stopWaiting() {
    ended = true;
    Arrays.fill(awaitsReply, false);
    if (timer != null) {
      timer.cancel();
    }
  }
}
