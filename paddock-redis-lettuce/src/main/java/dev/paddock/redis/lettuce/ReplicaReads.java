/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import dev.paddock.StoreException;
import dev.paddock.spi.Environment;
import io.lettuce.core.api.StatefulConnection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Routes reads by Lettuce's ReadFrom setting, and falls back to the primary. Thread-safe. */
final class ReplicaReads implements Call.Owner {
  /** The maximum number of pending replica reads. Further reads go straight to the primary. */
  static final int OPEN_MAX = 1_000;

  /** How long replicas are skipped after a read has timed out. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  private final Environment environment;
  private final StatefulConnection<byte[], byte[]> connection;
  private final Link link;
  private final long patienceNanos;
  private final AtomicInteger open = new AtomicInteger();

  /** When a replica read last timed out. The initial value causes no pause. */
  private volatile long silentAt;

  /**
   * Takes over a connection.
   *
   * @param link the link to the primary
   * @param patienceNanos how long to wait for a replica before reading from the primary
   */
  ReplicaReads(
      Environment environment,
      StatefulConnection<byte[], byte[]> connection,
      Link link,
      long patienceNanos) {
    this.environment = environment;
    this.connection = connection;
    this.link = link;
    this.patienceNanos = patienceNanos;
    this.silentAt = environment.nanoTime() - PAUSE_NANOS;
  }

  /** Sends a read. The function creates a new call for each server that is tried. */
  <T> CompletionStage<T> read(Function<Call.Owner, Call<T>> command) {
    if (environment.nanoTime() - silentAt < PAUSE_NANOS) {
      return link.send(command.apply(link));
    }
    if (open.incrementAndGet() > OPEN_MAX) {
      open.decrementAndGet();
      return link.send(command.apply(link));
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    AtomicBoolean passedOver = new AtomicBoolean();
    Runnable ask =
        () -> {
          if (passedOver.compareAndSet(false, true) && !result.isDone()) {
            CompletionStage<T> primary = link.send(command.apply(link));
            primary.whenComplete(
                (value, failed) -> {
                  if (failed == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(failed);
                  }
                });
          }
        };
    Environment.Timer patience =
        environment.schedule(
            () -> {
              silentAt = environment.nanoTime();
              ask.run();
            },
            patienceNanos);
    Call<T> call = command.apply(this);
    CompletableFuture<?> unused =
        call.whenComplete(
            (value, failed) -> {
              patience.cancel();
              if (failed == null) {
                result.complete(value);
              } else {
                ask.run();
              }
            });
    dispatch(call);
    return result;
  }

  private <T> void dispatch(Call<T> call) {
    try {
      connection.<T>dispatch(call);
    } catch (RuntimeException e) {
      // No server matches the ReadFrom setting, or the server list is being replaced.
      call.completeExceptionally(e);
    }
  }

  /** Returns the number of reads that await a reply. */
  int open() {
    return open.get();
  }

  @Override
  public void settled() {
    open.decrementAndGet();
  }

  @Override
  public StoreException unanswered(Throwable cause, boolean mayHaveHappened) {
    return link.unanswered(cause, mayHaveHappened);
  }

  CompletableFuture<Void> close() {
    return Connecting.close(connection);
  }
}
