/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.StoreException;
import dev.paddock.spi.Environment;
import io.lettuce.core.api.StatefulConnection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Routes reads by Lettuce's ReadFrom setting, and falls back to the primary. Thread-safe. */
final class ReplicaReader implements RedisCall.Owner {
  static final int MAX_PENDING_READS = 1_000;

  /** How long all reads go to the primary after a replica has timed out. */
  private static final long REPLICA_BACKOFF_NANOS = 1_000_000_000;

  private final Environment environment;
  private final StatefulConnection<byte[], byte[]> connection;
  private final CommandGate primaryGate;
  private final long timeoutNanos;
  private final AtomicInteger pendingReads = new AtomicInteger();

  private volatile long lastTimeoutAtNanos;

  /** Takes ownership of the connection. Reads that exceed the timeout fall back to the primary. */
  ReplicaReader(
      Environment environment,
      StatefulConnection<byte[], byte[]> connection,
      CommandGate primaryGate,
      long timeoutNanos) {
    this.environment = environment;
    this.connection = connection;
    this.primaryGate = primaryGate;
    this.timeoutNanos = timeoutNanos;
    this.lastTimeoutAtNanos = environment.nanoTime() - REPLICA_BACKOFF_NANOS;
  }

  /** Sends a read. The function creates a new call for each server that is tried. */
  <T> CompletionStage<T> read(Function<RedisCall.Owner, RedisCall<T>> command) {
    if (environment.nanoTime() - lastTimeoutAtNanos < REPLICA_BACKOFF_NANOS) {
      return primaryGate.send(command.apply(primaryGate));
    }
    if (pendingReads.incrementAndGet() > MAX_PENDING_READS) {
      pendingReads.decrementAndGet();
      return primaryGate.send(command.apply(primaryGate));
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    AtomicBoolean fellBack = new AtomicBoolean();
    Runnable fallBack =
        () -> {
          if (fellBack.compareAndSet(false, true) && !result.isDone()) {
            CompletionStage<T> primary = primaryGate.send(command.apply(primaryGate));
            primary.whenComplete((value, failed) -> {
              if (failed == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(failed);
              }
            });
          }
        };
    Environment.Timer timeout =
        environment.schedule(
            () -> {
              lastTimeoutAtNanos = environment.nanoTime();
              fallBack.run();
            },
            timeoutNanos);
    RedisCall<T> call = command.apply(this);
    CompletableFuture<?> _ =
        call.whenComplete((value, failed) -> {
          timeout.cancel();
          if (failed == null) {
            result.complete(value);
          } else {
            fallBack.run();
          }
        });
    dispatch(call);
    return result;
  }

  private <T> void dispatch(RedisCall<T> call) {
    try {
      connection.<T>dispatch(call);
    } catch (RuntimeException e) {
      // Lettuce throws if no server matches ReadFrom, and also while it replaces its server list.
      // Fail the call, so that the read falls back to the primary.
      call.completeExceptionally(e);
    }
  }

  int pendingCount() {
    return pendingReads.get();
  }

  @Override
  public void onCallEnded() {
    pendingReads.decrementAndGet();
  }

  @Override
  public StoreException noReplyException(Throwable cause, boolean mayHaveHappened) {
    return primaryGate.noReplyException(cause, mayHaveHappened);
  }

  CompletableFuture<Void> close() {
    return ConnectionUtils.close(connection);
  }
}
