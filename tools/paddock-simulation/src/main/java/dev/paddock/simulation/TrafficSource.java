/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import java.net.ConnectException;
import java.sql.SQLTimeoutException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * A database that runs a limited number of queries, and queues the others. The timeout includes the
 * wait in the queue, so under overload the source spends its capacity on queries that time out.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The caller gets the failure.
final class TrafficSource {
  private record Query(long workNanos, Runnable read, CompletableFuture<Boolean> done) {}

  private final Clockwork clockwork;
  private final long timeoutNanos;
  private final Queue<Query> queue = new ArrayDeque<>();
  private int free;
  long stalledFrom;
  long stalledUntil;
  long downUntil;

  TrafficSource(Clockwork clockwork, TrafficShape shape) {
    this.clockwork = clockwork;
    this.timeoutNanos = shape.timeoutMillis * 1_000_000L;
    this.free = shape.capacity;
  }

  void stall(long nanos) {
    stalledFrom = clockwork.now();
    stalledUntil = stalledFrom + nanos;
  }

  /**
   * Starts a query, which the caller can stop by completing the returned future.
   *
   * @param read reads the row when the query starts to run
   */
  CompletableFuture<Boolean> query(long workNanos, Runnable read) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    if (clockwork.now() < downUntil) {
      clockwork.after(
          TrafficShape.SHORTEST_LOAD_NANOS,
          () -> done.completeExceptionally(new ConnectException()));
    } else {
      clockwork.after(timeoutNanos, () -> done.completeExceptionally(new SQLTimeoutException()));
      queue.add(new Query(workNanos, read, done));
      runQueued();
    }
    return done;
  }

  private void runQueued() {
    while (free > 0 && !queue.isEmpty()) {
      Query query = queue.remove();
      if (!query.done.isDone()) {
        free--;
        query.read.run();
        long stall = Math.max(0, stalledUntil - clockwork.now());
        clockwork.after(stall + query.workNanos, () -> query.done.complete(true));
        query.done.whenComplete(
            (done, failure) -> {
              free++;
              runQueued();
            });
      }
    }
  }
}
